// SPDX-License-Identifier: Apache-2.0
#include "commands/status.h"

#include "base/text.h"
#include "base/workers.h"
#include "cluster/cluster_diagnosis.h"
#include "cluster/damage.h"
#include "cluster/diagnosis.h"
#include "cluster/io/compare_streams.h"
#include "cluster/io/confirm_problems.h"
#include "cluster/io/inspect_server.h"
#include "cluster/logins.h"
#include "cluster/offline_peers.h"
#include "cluster/server_status.h"
#include "cluster/snapshot_summary.h"
#include "commands/cluster_summary.h"
#include "commands/expiry_status.h"
#include "commands/fleet.h"
#include "commands/monitoring_proxy.h"
#include "commands/review.h"
#include "commands/session.h"
#include "commands/unfinished_run.h"
#include "output/cluster_table.h"
#include "output/console.h"
#include "output/findings_text.h"
#include "output/jetstream_line.h"
#include "output/line_printer.h"
#include "output/overview.h"
#include "platform/fact_cache.h"
#include "platform/for_each_node_parallel.h"
#include "playbook/drain_policy.h"
#include "playbook/render.h"
#include "run/exit_code.h"
#include "run/path_reader.h"
#include "run/recovery_options.h"
#include "run/status.h"

#include <algorithm>
#include <mutex>
#include <optional>

#include <fmt/format.h>

namespace commands {

namespace {

// Returns whether only an old route names the server, as after `natsctl replace`.
bool is_retired(const Session& session,
                const discover::MissingServer& server,
                const cluster::Snapshot& snapshot) {
  return server.is_route && server.is_down && cluster::peers_outside_of(snapshot).empty() &&
         cluster::is_missing_from_meta_group(snapshot, server.name, session.servers());
}

// Returns the members, the excluded servers that the plan describes, and the temporary node if it
// is running.
std::vector<std::string> shown_servers(const Session& session, const cluster::Snapshot& snapshot) {
  auto servers = session.servers();
  for (const auto& name : session.found_down) {
    if (!std::ranges::contains(servers, name)) servers.push_back(name);
  }
  for (const auto& server : session.missing) {
    if (!is_retired(session, server, snapshot)) servers.push_back(server.name);
  }
  for (const auto& node : session.plan.excluded_nodes)
    servers.push_back(node.name);
  const auto& temp = session.plan.temp_node;
  if (!temp) return servers;
  const auto* sample = snapshot.find(temp->node.name);
  if (sample == nullptr || !sample->varz) std::erase(servers, temp->node.name);
  return servers;
}

output::Notes server_role_notes(const Session& session, const cluster::Snapshot& snapshot) {
  output::Notes notes;
  if (const auto& temp = session.plan.temp_node;
      temp && std::ranges::contains(shown_servers(session, snapshot), temp->node.name))
    notes[temp->node.name] = "temporary";
  for (const auto& node : session.plan.excluded_nodes)
    notes[node.name] = "excluded";
  return notes;
}

output::Drains estimate_drain_times(const Session& session, const cluster::Snapshot& snapshot) {
  output::Drains drains;
  const auto& drain = session.plan.policy.drain;
  const bool has_access = session.poller->system() != nullptr;
  const bool is_large = playbook::has_many_clients(cluster::total_clients(snapshot));
  for (const auto& [node, sample] : snapshot.nodes) {
    if (!sample.varz) continue;
    const auto& version = sample.varz->version;
    const bool can_move = has_access && !sample.varz->connect_urls.empty();
    // A drain by rate takes about as long as lame duck mode.
    const bool in_batches = !is_large && playbook::can_drain_in_batches(drain, can_move, version);
    const auto duration = playbook::drain_time(
        drain,
        in_batches ? playbook::DrainMethod::batches : playbook::DrainMethod::lame_duck_mode,
        cluster::client_count(sample));
    drains[node] = playbook::format_estimate(duration) + (in_batches ? " in batches" : "");
  }
  return drains;
}

cluster::Inspections inspect_members(const Session& session, const cluster::Snapshot& snapshot) {
  std::vector<const plan::Node*> members;
  for (const auto& node : session.plan.nodes)
    members.push_back(&node);
  platform::invalidate_cached_facts();
  std::mutex mutex;
  cluster::Inspections inspections;
  platform::for_each_node_parallel(members, [&](const plan::Node& node) {
    auto inspection = cluster::inspect_server(node, snapshot, *session.executors.at(node.name));
    const std::lock_guard guard(mutex);
    inspections[node.name] = std::move(inspection);
  });
  for (const auto& name : session.found_down)
    inspections[name].is_running = inspections[name].is_running.value_or(false);
  for (const auto& server : session.missing) {
    if (server.is_down) inspections[server.name].is_running = false;
  }
  return inspections;
}

bool has_expired_credential(const findings::Findings& expiry) {
  return !output::ids_with(findings::Severity::error, expiry).empty();
}

// Limits the requests of `status --watch` to the hosts and the client ports.
class RecentInspections {
 public:
  // Inspects the members again after a minute, or if a server has started or stopped responding.
  const cluster::Inspections& update(const Session& session, const cluster::Snapshot& snapshot) {
    std::vector<std::string> ids;
    for (const auto& [node, sample] : snapshot.nodes)
      ids.push_back(sample.varz ? sample.varz->server_id : sample.error);
    if (ids != ids_ || session.clock->now() - taken_ >= std::chrono::minutes(1)) {
      inspections_ = inspect_members(session, snapshot);
      expiry_ = fetch_expiry_findings(session, snapshot, inspections_);
      ids_ = std::move(ids);
      taken_ = session.clock->now();
    }
    return inspections_;
  }

  const findings::Findings& expiry() const { return expiry_; }

 private:
  cluster::Inspections inspections_;
  findings::Findings expiry_;
  std::vector<std::string> ids_;
  base::Time taken_;
};

using Problems = std::vector<cluster::Diagnosis>;

// The text, the JSON and the exit code all come from this list (I40).
Problems list_problems(const Session& session,
                       const cluster::Snapshot& snapshot,
                       const cluster::Inspections& inspections) {
  auto problems =
      cluster::find_problems(session.plan, snapshot, shown_servers(session, snapshot), inspections);
  // A server whose streams are unknown must not pass for healthy (I17).
  for (const auto& [name, sample] : snapshot.nodes) {
    if (!cluster::has_jetstream(sample) || sample.jetstream || sample.error.empty() ||
        std::ranges::count(problems, name, &cluster::Diagnosis::node) > 0)
      continue;
    problems.push_back({name,
                        cluster::Health::unhealthy,
                        name + " does not list its streams: " + sample.error,
                        "Check its /jsz endpoint, and any proxy in front of it."});
  }
  for (const auto& finding : to_findings(session.missing)) {
    const auto problem = std::ranges::find(problems, finding.subject, &cluster::Diagnosis::node);
    if (problem == problems.end()) continue;
    problem->cause = finding.subject + ": " + finding.what;
    if (problem->cause.ends_with('.')) problem->cause.pop_back();
    problem->remedy = finding.remedy;
  }
  for (auto& problem : problems) {
    if (problem.is_unavailable() && session.plan.find(problem.node) == nullptr &&
        cluster::find_follower(snapshot, problem.node))
      problem.remedy +=
          " If it was renamed or is permanently gone, see `natsctl repair --remove-peer`.";
  }
  for (const auto& server : session.missing) {
    if (!is_retired(session, server, snapshot)) continue;
    problems.push_back({server.name,
                        cluster::Health::removed,
                        "A config has a route to " + server.name + ", where no server runs",
                        "The JetStream meta group is complete without it. If that server was "
                        "replaced or removed, remove the route from the configs, and reload them.",
                        cluster::reload_command()});
  }
  return problems;
}

// An excluded server or the temporary node is shown, but does not count.
int exit_code_for(const Session& session, const Problems& problems) {
  const bool is_healthy = std::ranges::all_of(problems, [&](const cluster::Diagnosis& problem) {
    return problem.is_about_server() && session.plan.find(problem.node) != nullptr &&
           !session.plan.is_member(problem.node);
  });
  return is_healthy && session.missing.empty() ? run::kSuccess : run::kRefused;
}

// Follows the live run of the session's cluster, if the state directory has one.
class LiveRun {
 public:
  explicit LiveRun(const Session& session) : session_(session) {}

  // Returns what the run is waiting for, or an empty string if no run is waiting.
  std::string describe_wait(const cluster::Snapshot& now) {
    const auto store = session_.settings.store();
    for (const auto& id : store.active_runs()) {
      const auto* followed = follow(id);
      if (followed == nullptr) continue;
      const auto& state = followed->state;
      auto wait = run::describe_wait(state);
      if (wait.empty() && state.current) wait = followed->progress;
      if (!wait.empty() && is_of_cluster(state, now)) return "Run " + id + " is waiting. " + wait;
    }
    return {};
  }

  // Describes a run that is between two hops, of which the servers have no record. Returns an empty
  // string if there is none.
  std::string describe_path(const cluster::Snapshot& now) {
    const auto store = session_.settings.store();
    for (const auto& id : store.paths()) {
      std::error_code failure;
      const auto* followed =
          run::fs::exists(store.next_plan_of(id), failure) ? follow(id) : nullptr;
      if (followed == nullptr) continue;
      const auto& state = followed->state;
      if (!state.path.is_between_hops || !run::can_resume(state) || !is_of_cluster(state, now))
        continue;
      const auto status = run::status_of(state, store.is_active(id));
      const auto text =
          fmt::format("{} {} between two hops", run::subject_of(state), run::predicate_for(status));
      if (status == run::Status::running) return text + ": " + run::message_of(state) + ".";
      return text + ". To continue it:\n  " + run::command_line(state.state_dir, {"resume", id});
    }
    return {};
  }

 private:
  struct Followed {
    run::PathReader reader;
    run::RunState state = {};
    std::string progress = {};  // of the current step
  };

  // Returns nullptr if the journal cannot be read.
  const Followed* follow(const std::string& id) {
    const auto journal = session_.settings.store().journal_of(id);
    auto& followed = runs_.try_emplace(id, Followed{run::PathReader(journal)}).first->second;
    const auto events = followed.reader.read();
    if (!events) return nullptr;
    for (const auto& event : *events) {
      run::apply(followed.state, event);
      if (!event.step.empty())
        followed.progress = event.is<run::StepWaiting>() ? event.step + ": " + event.text : "";
    }
    return &followed;
  }

  // Many clusters are called "nats", so the name decides only if there is no server to compare.
  bool is_of_cluster(const run::RunState& state, const cluster::Snapshot& now) const {
    bool has_other_server = false;
    for (const auto& [node, sample] : now.nodes) {
      if (!sample.varz) continue;
      const auto has_server = [&id = sample.varz->server_id](const auto& entry) {
        return entry.second.server_id == id;
      };
      if (std::ranges::any_of(state.before, has_server) ||
          std::ranges::any_of(state.servers, has_server))
        return true;
      has_other_server |= node != state.node_in_progress() || session_.plan.nodes.size() > 1;
    }
    const auto& cluster = session_.plan.cluster;
    return !has_other_server && (cluster.empty() || cluster == state.cluster);
  }

  const Session& session_;
  std::map<std::string, Followed> runs_;
};

// Describes what the active run is waiting for, or else what is wrong with the servers. The remedies
// do not apply to a server that a run is restarting.
std::string describe_problems(const Session& session,
                              const std::string& wait,
                              const cluster::Snapshot& now,
                              const Problems& problems,
                              int width) {
  if (!wait.empty()) return output::wrap(wait, width);
  return output::diagnoses_text(problems, now, width) +
         remedies_text(session.settings, cluster::commands_of(problems));
}

// Returns a line that explains the terms in the table and in the text below it, if there are any.
std::string legend_of(const output::Table& table,
                      const std::string& text,
                      const output::Terminal& terminal) {
  std::vector<std::string> sentences = {output::explain_columns(table),
                                        output::explain_accounts(text)};
  std::erase(sentences, "");
  if (sentences.empty()) return {};
  return output::wrap(terminal.paint(output::Color::dim, base::join(sentences, " ")),
                      terminal.width);
}

// Listing all connections is a load on a large server, and only a rejection makes it necessary.
base::Result<cluster::Logins> fetch_logins(const cluster::Poller& poller,
                                           const cluster::Sample& sample) {
  auto all = TRY(poller.closed_clients(sample.node));
  const auto leafz = sample.leafz.value_or(nats::Leafz());
  for (const auto& leaf : leafz.leafs)
    all.push_back({.kind = "Leafnode", .name = leaf.name});
  const bool has_rejections = !cluster::summarize_logins(*sample.varz, all).rejected.empty();
  if (has_rejections) std::ranges::move(TRY(poller.clients(sample.node)), std::back_inserter(all));
  auto logins = cluster::summarize_logins(*sample.varz, all);
  if (!has_rejections && sample.clients)
    logins.accepted.insert(sample.clients->applications.begin(),
                           sample.clients->applications.end());
  return logins;
}

// The controller detects lockouts with this. Omits a server that does not respond.
base::Json logins_json(const Session& session, const cluster::Snapshot& now) {
  auto json = base::Json::object();
  for (const auto& node : session.plan.nodes) {
    const auto* sample = now.find(node.name);
    if (sample == nullptr || !sample->varz) continue;
    auto logins = fetch_logins(*session.poller, *sample);
    if (!logins) continue;
    for (const auto& [instance, application] : logins->rejected) {
      if (cluster::is_connected(now, instance)) logins->connected.insert(instance);
    }
    json.set(node.name, logins->to_json());
  }
  return json;
}

// Adds the peers that neither the plan nor discovery knows, such as those of another cluster. A missing
// server may be one of them under another name, and must not get two rows.
void add_silent_peers(Session& session, const cluster::Snapshot& now) {
  if (!session.missing.empty()) return;
  for (const auto& peer : cluster::peers_outside_of(now)) {
    const auto& name = peer.label();
    if (peer.is_silent() && peer.peer.has_name() && !session.plan.find(name) &&
        !std::ranges::contains(session.plan.excluded_servers, name) &&
        !std::ranges::contains(session.found_down, name))
      session.missing.push_back({name, "the meta leader has lost contact with it", false, false});
  }
}

// Modifies a copy of the session, because a peer marked as down may have reconnected by the next
// call.
int print_status(Session session, LiveRun& live_run) {
  run::Leases::Status unfinished;
  {
    // Over ssh, the hosts and the tunnels to the servers each need a login.
    const base::Workers reading(
        1, 1, [&](std::size_t) { unfinished = read_unfinished_run(session); });
    session.poller->refresh();  // some diagnoses compare two samples
  }
  const auto snapshot =
      cluster::confirm_problems(*session.poller, session.plan, session.poller->fetch());
  add_silent_peers(session, snapshot);
  const auto comparison = cluster::compare_streams(*session.poller);
  const auto damage = cluster::to_findings({.damages = comparison.damages});
  const auto servers = shown_servers(session, snapshot);
  const auto drains = estimate_drain_times(session, snapshot);
  const auto inspections = inspect_members(session, snapshot);
  const auto problems = list_problems(session, snapshot, inspections);
  auto found = fetch_expiry_findings(session, snapshot, inspections);
  const bool has_error = !damage.empty() || has_expired_credential(found);
  findings::append(found, damage);
  const auto wait = live_run.describe_wait(snapshot);
  const auto path = live_run.describe_path(snapshot);
  const auto controller =
      session.executors.at(session.plan.nodes.front().name)->describe_controller();

  if (session.settings.output != output::Output::text) {
    auto json = cluster_summary_json(session, snapshot, problems, unfinished);
    json.set("servers", output::cluster_json(servers, snapshot, drains, inspections)["servers"]);
    if (const auto& temp = session.plan.temp_node;
        temp && std::ranges::contains(servers, temp->node.name))
      json.set("temp_node", temp->node.name);
    if (!found.empty()) json.set("findings", output::findings_json(found, {}));
    if (!wait.empty()) json.set("waiting", wait);
    if (!path.empty()) json.set("between_hops", path);
    if (!controller.empty()) {
      json.set("controller", controller);
      json.set("logins", logins_json(session, snapshot));
    }
    output::print_line(session.settings.output == output::Output::json ? json.dump_pretty()
                                                                       : json.dump());
  } else {
    const auto terminal = session.settings.terminal();
    const auto table = output::cluster_table(
        servers, snapshot, server_role_notes(session, snapshot), terminal, drains, inspections);
    for (const auto& line : format_table(table, terminal))
      output::print_line(line);
    std::string text;
    for (const auto& line : {output::describe_unnamed_servers(session.plan, snapshot),
                             output::describe_clusters(snapshot),
                             output::jetstream_line(snapshot),
                             controller,
                             path}) {
      if (!line.empty()) text += output::wrap(line, terminal.width);
    }
    text += describe_problems(session, wait, snapshot, problems, terminal.width);
    if (const auto run = describe_unfinished_run(unfinished); !run.empty() && wait.empty())
      text += output::wrap(run, terminal.width) +
              remedies_text(session.settings, rollback_commands(unfinished));
    if (const auto lines = output::findings_text(found, {}, terminal); !lines.empty())
      text += "\n" + lines;
    if (!damage.empty()) text += "\n" + remedies_text(session.settings, {run::repair_command()});
    output::print(legend_of(table, text, terminal) + text);
  }
  return has_error ? run::kRefused : exit_code_for(session, problems);
}

int watch_status(Session& session, LiveRun& live_run, base::nanoseconds interval) {
  if (session.settings.output != output::Output::text) {
    int code = run::kSuccess;
    do {
      code = print_status(session, live_run);
    } while (session.clock->wait(interval, session.settings.graceful()));
    return code;
  }

  output::LinePrinter printer(output::console().out(), session.settings.terminal());
  session.poller->poll_steadily();
  auto snapshot = session.poller->fetch();
  RecentInspections recent;
  Problems problems;
  bool first = true;
  do {
    if (!std::exchange(first, false)) {
      snapshot = {};  // avoids holding two snapshots in memory
      // The poller already polls once per second, so fetch only for shorter intervals.
      snapshot =
          interval < std::chrono::seconds(1) ? session.poller->fetch() : session.poller->cached();
    }

    const auto servers = shown_servers(session, snapshot);
    const auto& inspections = recent.update(session, snapshot);
    const auto table = output::cluster_table(servers,
                                             snapshot,
                                             server_role_notes(session, snapshot),
                                             printer.terminal(),
                                             estimate_drain_times(session, snapshot),
                                             inspections);
    auto lines = format_table(table, printer.terminal());
    problems = list_problems(session, snapshot, inspections);
    auto text = output::jetstream_line(snapshot) + "\n" +
                describe_problems(session,
                                  live_run.describe_wait(snapshot),
                                  snapshot,
                                  problems,
                                  printer.terminal().width - 1);
    text += output::wrap(live_run.describe_path(snapshot), printer.terminal().width - 1);
    text += output::findings_text(recent.expiry(), {}, printer.terminal());
    text.insert(0, legend_of(table, text, printer.terminal()));
    for (auto& line : base::split(text, '\n')) {
      if (!line.empty()) lines.push_back(std::move(line));
    }

    if (printer.terminal().smart) {
      printer.show(lines);
    } else {
      for (const auto& line : lines)
        output::print_line(line);
    }
  } while (session.clock->wait(interval, session.settings.graceful()));
  return has_expired_credential(recent.expiry()) ? run::kRefused : exit_code_for(session, problems);
}

}  // namespace

int show_status(const Settings& settings, const StatusOptions& options) {
  if (names_fleet(options.source)) {
    if (!options.watch) return show_fleet(settings, options.source);
    return output::fail(settings.output,
                        run::Reason::usage_error,
                        "--watch takes one plan; for several, use: watch natsctl status PLAN...");
  }
  const auto interval = base::parse_duration(options.interval);
  if (!interval)
    return output::fail(base::Error(interval.error()).in("--interval"), run::kUsageError);
  const auto [session, failure] = open_session(settings, options.source, Needs::monitoring);
  if (!session) return failure;
  if (needs_monitoring_proxy(*session)) return refuse_unmonitored(*session);
  LiveRun live_run(*session);
  return options.watch ? watch_status(*session, live_run, *interval)
                       : print_status(*session, live_run);
}

}  // namespace commands
