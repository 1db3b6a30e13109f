// SPDX-License-Identifier: Apache-2.0
#include "output/overview.h"

#include "base/first_few.h"
#include "base/text.h"
#include "cluster/cluster_diagnosis.h"
#include "cluster/raft_groups.h"
#include "cluster/snapshot_summary.h"
#include "cluster/store_recovery.h"
#include "nats/version.h"
#include "platform/platform.h"
#include "playbook/compiler.h"
#include "playbook/maintenance.h"
#include "playbook/outage.h"
#include "playbook/reload.h"
#include "playbook/render.h"
#include "playbook/replacement.h"
#include "playbook/scaling_window.h"
#include "run/approval.h"
#include "run/next_steps.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>

namespace output {

namespace {

using Texts = std::vector<std::string>;

constexpr std::size_t kMaxOrderedNodes = 9;
constexpr std::size_t kMaxChanges = 10;
constexpr std::size_t kMaxListed = 3;
constexpr std::size_t kMaxHostChanges = 5;

void add_once(Texts& texts, const std::string& text) {
  if (!text.empty() && !std::ranges::contains(texts, text)) texts.push_back(text);
}

std::string row(std::string_view label, const std::string& text, const Terminal& terminal) {
  if (text.empty()) return {};
  return wrap_after(
      "  " + terminal.paint(Color::dim, fmt::format("{:<9}", label)), text, terminal.width);
}

std::string first_line(const std::string& cluster,
                       const std::string& change,
                       const Texts& facts,
                       const Terminal& terminal) {
  const auto name = terminal.paint(Color::bold, cluster.empty() ? "cluster" : cluster);
  return wrap(fmt::format("{}  {}   {}", name, change, base::join(facts, ", ")), terminal.width);
}

Texts size_of_cluster(const plan::Plan& plan,
                      const plan::ClusterView& view,
                      const cluster::Snapshot& now) {
  std::size_t clients = 0;
  for (const auto& node : plan.nodes)
    clients += static_cast<std::size_t>(view.nodes.at(node.name).clients);
  Texts facts = {base::count_of(plan.nodes.size(), "server"), base::count_of(clients, "client")};
  const auto streams = std::ranges::count_if(
      cluster::raft_groups(now), [](const auto& entry) { return entry.second.consumer.empty(); });
  if (streams > 0) facts.push_back(base::count_of(static_cast<std::size_t>(streams), "stream"));
  return facts;
}

std::string describe_node_order(const Texts& nodes, const plan::ClusterView& view) {
  Texts names;
  for (const auto& node : nodes)
    names.push_back(view.nodes.at(node).meta_leader ? node + " (meta leader)" : node);
  return base::first_few(names, kMaxOrderedNodes);
}

std::string temporary_changes(const plan::Plan& plan,
                              const playbook::Preview& preview,
                              const Texts& names) {
  Texts changes;
  const auto& steps = preview.steps.list;
  if (std::ranges::any_of(steps, [](const auto& step) { return step.type().adds_temp_node(); })) {
    const auto& host = plan.temp_node->node.executor.host;
    changes.push_back("a temporary node joins" + (host.empty() ? "" : " on " + host));
  }
  if (!names.empty()) {
    changes.push_back(fmt::format("{} {} scaled to R3 to stay online",
                                  base::first_few(names, 2),
                                  names.size() == 1 ? "is" : "are"));
    const auto& copied = preview.forecast.replication;
    if (const auto bytes = copied.disk + copied.memory; bytes > 0)
      changes.back() += fmt::format(" ({} to copy)", base::format_bytes(bytes));
  }
  return base::join(changes, "; ");
}

std::string describe_rejected_requests(const playbook::Preview& preview,
                                       const cluster::Snapshot& now,
                                       const Texts& scaled) {
  if (scaled.empty()) return {};
  const bool is_one = scaled.size() == 1;
  const auto groups = cluster::shared_raft_groups(now);
  const auto has_two_replicas = [&](const auto& entry) {
    return entry.second.expected_replicas() == 2 &&
           std::ranges::contains(scaled, entry.second.path());
  };
  const auto with_two = std::ranges::count_if(*groups, has_two_replicas);

  std::string window = "until the run ends";
  if (playbook::scales_per_server(preview.steps) && with_two < std::ssize(scaled)) {
    window = fmt::format("for about {} in {} server's turn{}",
                         playbook::format_estimate(playbook::longest_scaling(preview)),
                         is_one ? "its" : "each",
                         with_two > 0 ? "; R2 " + window : "");
  }
  return fmt::format(
      "requests to create {} again (error 10058), {}", is_one ? "it" : "them", window);
}

std::string describe_expected_outage(const playbook::Steps& steps, const Texts& names) {
  if (names.empty()) return {};
  std::chrono::seconds longest{};
  bool is_estimated = true;
  for (const auto& [node, outage] : steps.short_outages) {
    if (outage == playbook::kOutageNotEstimated) is_estimated = false;
    if (outage <= playbook::kMaxShortOutage) longest = std::max(longest, outage);
  }
  return fmt::format(
      "{} {} {} server {}",
      base::first_few(names, 2),
      is_estimated ? "for about " + base::format_duration(longest) + ", while" : "for as long as",
      names.size() == 1 ? "its" : "their",
      is_estimated ? "restarts" : "takes to drain and restart");
}

// In a small cluster, moving the clients takes seconds and needs no explanation.
std::string describe_drains(const playbook::Forecast& forecast) {
  if (!forecast.has_many_clients || forecast.drains.empty()) return {};
  const bool is_adaptive = std::ranges::any_of(forecast.drains, [](const auto& drain) {
    return drain.second == playbook::DrainMethod::rate;
  });
  return is_adaptive ? "moved at a rate that the other servers can authenticate"
                     : "moved at a steady rate in lame duck mode";
}

std::string path_text(const std::string& from, const RunDetails& details) {
  const auto& omitted = details.omitted_hops;
  if (details.releases.size() == 1) return omitted.empty() ? "" : "direct, " + omitted;
  return fmt::format("{} → {}, one rolling upgrade per version{}",
                     from,
                     base::join(details.releases, " → "),
                     omitted.empty() ? "" : "; " + omitted);
}

std::string describe_maintenance(const playbook::Steps& steps) {
  Texts parts;
  for (const auto& step : steps.list) {
    if (step.args.contains(playbook::kRunLocal))
      add_once(parts, "`" + step.argument(playbook::kRunLocal) + "` locally");
    if (step.args.contains(playbook::kRun))
      add_once(parts, "`" + step.argument(playbook::kRun) + "` on its host");
    if (step.action == playbook::kRebootHost)
      add_once(parts, step.args.contains(playbook::kIf) ? "a reboot if required" : "a reboot");
  }
  return base::join(parts, ", then ");
}

std::string describe_soak(const playbook::Steps& steps) {
  Texts canaries;
  for (const auto& step : steps.list) {
    if (step.type().restarts_member()) add_once(canaries, step.node);
    if (!step.gate || step.gate->name != playbook::kCanaryGate || canaries.empty()) continue;
    if (step.gate->stable_for <= base::nanoseconds()) return {};
    return fmt::format("{} after {}, before the other servers",
                       base::format_duration(step.gate->stable_for),
                       base::first_few(canaries, kMaxListed));
  }
  return {};
}

std::string rows(std::string_view label,
                 Texts changes,
                 std::size_t most,
                 const Terminal& terminal) {
  if (const auto count = changes.size(); count > most && !terminal.verbose) {
    changes.resize(most - 1);
    changes.push_back(fmt::format("and {} more (-v shows them)", count - changes.size()));
  }
  std::string text;
  for (const auto& change : changes)
    text += row(text.empty() ? label : "", change, terminal);
  return text;
}

}  // namespace

std::string describe_undo(const run::RunRecord& record) {
  Texts changes;
  if (std::ranges::any_of(record.undo, [](const auto& action) {
        return playbook::action_type(action).removes_temp_node();
      }))
    changes.emplace_back("its temporary node is removed");

  std::map<int, Texts> streams;  // by their original replica count
  std::size_t consumers = 0;
  for (const auto& [key, original] : record.scaled) {
    if (original.group.consumer.empty()) {
      streams[original.replicas].push_back(original.group.path());
    } else {
      ++consumers;
    }
  }
  for (const auto& [replicas, names] : streams) {
    changes.push_back(fmt::format("{} {} to {}",
                                  base::join(names, ", "),
                                  names.size() == 1 ? "returns" : "return",
                                  base::count_of(static_cast<std::size_t>(replicas), "replica")));
  }

  if (consumers > 0)
    changes.push_back("the original replica count is restored for " +
                      base::count_of(consumers, "consumer"));
  if (record.unlisted_groups > 0) {
    changes.push_back(
        fmt::format("{} more streams or consumers stay at R3, because their original replica "
                    "counts are recorded only in the earlier run's journal",
                    record.unlisted_groups));
  }
  return base::join(changes, "; ");
}

std::string other_releases(const plan::Plan& plan, const cluster::Snapshot& now) {
  Texts releases;
  for (const auto& node : plan.nodes) {
    const auto* sample = now.find(node.name);
    if (sample != nullptr && sample->varz && sample->varz->version != plan.release.version)
      add_once(releases, sample->varz->version);
  }
  return base::first_few(releases, kMaxListed);
}

bool is_downgrade(const plan::Plan& plan, const cluster::Snapshot& now) {
  const auto target = nats::Version::parse(plan.release.version);
  return target && std::ranges::any_of(plan.nodes, [&](const plan::Node& node) {
           const auto* sample = now.find(node.name);
           if (sample == nullptr || !sample->varz) return false;
           const auto running = nats::Version::parse(sample->varz->version);
           return running && *running > *target;
         });
}

std::string name_clusters(const plan::Plan& plan) {
  auto names = plan.clusters();
  std::erase(names, "");
  if (names.size() <= kMaxListed) return base::join(names, ", ");
  return fmt::format("{} with {} linked clusters", names.front(), names.size() - 1);
}

std::string describe_unnamed_servers(const plan::Plan& plan, const cluster::Snapshot& now) {
  Texts places;
  for (const auto& node : plan.nodes) {
    const auto* sample = now.find(node.name);
    if (sample == nullptr || !sample->varz || sample->varz->server_name != sample->varz->server_id)
      continue;
    const bool is_behind_ssh = platform::traits_of(node.executor).is_behind_ssh;
    const auto host = is_behind_ssh ? node.executor.host_name() : node.client.host;
    places.push_back(fmt::format("{} is {}:{}", node.name, host, node.client.port));
  }
  return base::first_few(places, kMaxOrderedNodes);
}

std::string overview_of_cluster(const plan::Plan& plan,
                                const cluster::Snapshot& now,
                                const Terminal& terminal) {
  const auto others = other_releases(plan, now);
  return first_line(name_clusters(plan),
                    (others.empty() ? "" : others + ", ") + plan.release.version,
                    size_of_cluster(plan, cluster::observe(plan, now), now),
                    terminal) +
         row("servers", describe_unnamed_servers(plan, now), terminal);
}

std::string overview_of_run(const plan::Plan& plan,
                            const playbook::Preview& preview,
                            const cluster::Snapshot& now,
                            const RunDetails& details,
                            const Terminal& terminal) {
  const auto view = cluster::observe(plan, now);
  auto nodes = playbook::members_of(preview.steps);
  for (const auto& skipped : preview.steps.skipped)  // a take-over may still verify such a node
    std::erase(nodes, skipped.node);
  auto facts = size_of_cluster(plan, view, now);
  facts.push_back(
      "about " +
      playbook::format_estimate(preview.forecast.total * details.releases.size() + details.pauses));
  const auto from = other_releases(plan, now);
  const auto& earlier = details.predecessor;
  Texts skipped;
  for (const auto& node : preview.steps.skipped)
    skipped.push_back(node.reason);

  return first_line(name_clusters(plan),
                    (from.empty() ? "" : from + " → ") + details.releases.back() +
                        (is_downgrade(plan, now) ? " (a downgrade)" : ""),
                    facts,
                    terminal) +
         row("resumes", earlier ? describe_run(*earlier) : "", terminal) +
         row("undoes", earlier ? describe_undo(*earlier) : "", terminal) +
         row("path", path_text(from, details), terminal) +
         row("servers", describe_unnamed_servers(plan, now), terminal) +
         row("order", describe_node_order(nodes, view), terminal) +
         row("skipped", base::first_few(skipped, kMaxListed), terminal) +
         row("soak", describe_soak(preview.steps), terminal) +
         row("clients", describe_drains(preview.forecast), terminal) +
         row("for each", describe_maintenance(preview.steps), terminal) +
         row("during", temporary_changes(plan, preview, details.kept_online), terminal) +
         row("rejected", describe_rejected_requests(preview, now, details.kept_online), terminal) +
         row("offline", describe_expected_outage(preview.steps, details.offline), terminal) +
         rows("hosts", details.host_changes, kMaxHostChanges, terminal) +
         row("caution", details.caution, terminal);
}

std::string overview_row(std::string_view label,
                         const std::string& text,
                         const Terminal& terminal) {
  return row(label, text, terminal);
}

std::string overview_of_approval(run::Approve approve,
                                 const playbook::Steps& steps,
                                 const Terminal& terminal) {
  if (approve == run::Approve::never) return {};
  if (run::waits_before_first_step(steps))
    return row("approval", "required before the first change", terminal);
  if (playbook::members_of(steps).size() < 2) return {};
  return row("approval",
             approve == run::Approve::first_node ? "required after the first server"
                                                 : "required between servers",
             terminal);
}

std::string overview_of_recovery_restart(const plan::Plan& plan,
                                         const cluster::Snapshot& now,
                                         const cluster::Diagnosis& fault,
                                         const Terminal& terminal) {
  Texts others;
  for (const auto& node : plan.nodes) {
    if (node.name != fault.node && plan.is_selected(node.name)) others.push_back(node.name);
  }
  return first_line(name_clusters(plan),
                    "restart of " + fault.node,
                    size_of_cluster(plan, cluster::observe(plan, now), now),
                    terminal) +
         row("because", fault.cause, terminal) +
         rows("", cluster::find_symptoms(now, fault), kMaxListed, terminal) +
         row("then",
             others.empty() ? ""
                            : "natsctl checks the cluster again, and continues with " +
                                  base::first_few(others, kMaxOrderedNodes),
             terminal);
}

std::string overview_of_repair(const plan::Plan& plan,
                               const playbook::Preview& preview,
                               const cluster::Snapshot& now,
                               const RepairDetails& details,
                               const Terminal& terminal) {
  const auto& earlier = details.predecessor;
  auto text = first_line(name_clusters(plan),
                         "repair",
                         size_of_cluster(plan, cluster::observe(plan, now), now),
                         terminal) +
              row("resumes", earlier ? describe_run(*earlier) : "", terminal) +
              row("undoes", earlier ? describe_undo(*earlier) : "", terminal) +
              row("keeps",
                  details.paused_run ? describe_run(*details.paused_run) + " paused" : "",
                  terminal) +
              row("removes", base::join(details.peers, ", "), terminal);

  const auto& streams = details.streams;
  if (streams.empty()) return text;
  const auto shown = terminal.verbose ? streams.size() : std::min(streams.size(), kMaxHostChanges);
  for (std::size_t i = 0; i < shown; ++i)
    text += row(i == 0 ? "repairs" : "", streams[i].subject + ": " + streams[i].what, terminal);
  if (shown < streams.size())
    text += row("", fmt::format("and {} more (-v shows them)", streams.size() - shown), terminal);

  const auto temp = temporary_changes(plan, preview, {});
  return text +
         row("during",
             (temp.empty() ? "" : temp + "; ") +
                 "each replica, including damaged ones, briefly becomes leader; the stream is then "
                 "scaled down to the good replica, and the others are rebuilt from it",
             terminal) +
         row("backup", details.backup, terminal);
}

std::string overview_of_replacement(const plan::Plan& plan,
                                    const playbook::Preview& preview,
                                    const cluster::Snapshot& now,
                                    const ReplacementDetails& details,
                                    const Terminal& terminal) {
  const auto servers = playbook::replacement_of(preview.steps);
  const auto leaving = servers.names();
  const auto& successor = servers.successor;
  const auto view = cluster::observe(plan, now);
  Texts remaining;
  for (const auto& node : plan.nodes)
    remaining.push_back(node.name);
  const auto& earlier = details.predecessor;
  const bool is_pod = view.nodes.at(plan.nodes.front().name).has_template;
  const auto moved = fmt::format("{} ({}), and the clients of {}",
                                 base::first_few(details.streams, kMaxListed),
                                 base::format_bytes(view.excluded_bytes),
                                 leaving);

  return first_line(name_clusters(plan),
                    successor.empty() ? leaving + (servers.ahead.empty() ? " leaves" : " leave")
                                      : leaving + " → " + successor,
                    {"about " + playbook::format_estimate(preview.forecast.total)},
                    terminal) +
         row("resumes", earlier ? describe_run(*earlier) : "", terminal) +
         row("moves", details.streams.empty() ? "the clients of " + leaving : moved, terminal) +
         row("during", temporary_changes(plan, preview, {}), terminal) +
         row("then",
             (is_pod ? "you scale down the StatefulSet, which removes " + leaving
                     : leaving + " is stopped permanently") +
                 "; no store is deleted",
             terminal) +
         row("remain", base::first_few(remaining, kMaxOrderedNodes), terminal);
}

std::string config_changes_text(const Texts& changes, const Terminal& terminal) {
  return rows("changes", changes, kMaxChanges, terminal);
}

std::string overview_of_reload(const plan::Plan& plan,
                               const playbook::Preview& preview,
                               const cluster::Snapshot& now,
                               const ReloadDetails& details,
                               const Terminal& terminal) {
  const auto& steps = preview.steps;
  const auto view = cluster::observe(plan, now);
  auto facts = size_of_cluster(plan, view, now);
  facts.push_back("about " + playbook::format_estimate(preview.forecast.total));

  const auto reloaded = playbook::reloaded_nodes(steps);
  Texts restarted;
  for (const auto& step : steps.list) {
    if (step.type().restarts_member()) restarted.push_back(step.node);
  }
  Texts unchanged;
  for (const auto& skipped : steps.skipped)
    unchanged.push_back(skipped.node);
  const auto source = playbook::file_source_of(steps);
  const auto followed = [](const std::string& text, const std::string& more) {
    return text.empty() ? text : text + more;
  };
  const auto& earlier = details.predecessor;

  return first_line(name_clusters(plan),
                    source.restores.empty() ? "reload" : "rollback of a reload",
                    facts,
                    terminal) +
         row("resumes", earlier ? describe_run(*earlier) : "", terminal) +
         row("undoes", earlier ? describe_undo(*earlier) : "", terminal) +
         config_changes_text(details.changes, terminal) +
         row("files",
             followed(base::first_few(details.edited, kMaxListed),
                      " may have changed; previous values are known only for settings that the "
                      "monitoring endpoints report"),
             terminal) +
         row("replaces", base::first_few(details.replaced, kMaxHostChanges), terminal) +
         row("reloads",
             followed(base::first_few(reloaded, kMaxOrderedNodes),
                      !playbook::reloads_together(steps) ? ""
                      : cluster::has_missing_route(plan, now)
                          ? ", all at once to restore the missing routes"
                          : ", all at once because the route password may change"),
             terminal) +
         row("restarts",
             followed(describe_node_order(restarted, view),
                      details.restart_reasons.empty()
                          ? ""
                          : ", because of " + base::first_few(details.restart_reasons, kMaxListed)),
             terminal) +
         row("soak", describe_soak(steps), terminal) +
         rows("note", details.caveats, kMaxChanges, terminal) +
         row("leaves",
             followed(base::first_few(unchanged, kMaxOrderedNodes), " unchanged"),
             terminal) +
         row("during", temporary_changes(plan, preview, details.kept_online), terminal) +
         row("rejected", describe_rejected_requests(preview, now, details.kept_online), terminal) +
         row("offline", describe_expected_outage(preview.steps, details.offline), terminal) +
         row("undo",
             source.empty()        ? "restore the previous config yourself, and reload again"
             : source.path.empty() ? ""
                                   : "natsctl rollback",
             terminal);
}

std::string overview_of_rollback(const plan::Plan& plan,
                                 const run::RunState& state,
                                 const cluster::Snapshot& now,
                                 const Terminal& terminal) {
  auto nodes = run::nodes_to_roll_back(state, now);
  run::sort_for_rollback(nodes, plan, state, now);
  Texts previous;
  Texts running;
  Texts back;  // another run or a person has rolled them back
  for (const auto& node : nodes) {
    add_once(previous, state.version_before(node));
    const auto* sample = now.find(node);
    const auto version = sample != nullptr && sample->varz ? sample->varz->version : state.release;
    if (version != state.version_before(node))
      add_once(running, version);
    else if (run::is_changed(state.phase_of(node)))
      back.push_back(node);
  }
  std::erase_if(nodes, [&](const auto& node) { return std::ranges::contains(back, node); });
  Texts staying;
  for (const auto& skipped : state.steps.skipped) {
    if (state.version_before(skipped.node) == state.release) staying.push_back(skipped.node);
  }

  std::string interrupted;
  for (const auto& node : nodes) {
    if (const auto* sample = now.find(node); sample && cluster::is_recovering_store(*sample))
      interrupted +=
          row("warning",
              cluster::describe_store_recovery(*sample, now) + "; the rollback starts that over",
              terminal);
  }

  const auto to = previous.empty() ? "the previous version" : base::first_few(previous, kMaxListed);
  return first_line(state.cluster,
                    (running.empty() ? "" : base::first_few(running, kMaxListed) + " → ") + to,
                    {"rollback of " + base::count_of(nodes.size(), "server")},
                    terminal) +
         row("servers", base::first_few(nodes, kMaxOrderedNodes), terminal) +
         row("skipped",
             staying.empty() ? ""
                             : base::first_few(staying, kMaxOrderedNodes) + ", already on " +
                                   state.release + " before this run",
             terminal) +
         row("skipped",
             back.empty() ? "" : base::first_few(back, kMaxOrderedNodes) + ", already rolled back",
             terminal) +
         interrupted + row("run", run::path_id_of(state.run), terminal);
}

}  // namespace output
