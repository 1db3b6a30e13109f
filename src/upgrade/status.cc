// SPDX-License-Identifier: Apache-2.0
#include "upgrade/status.h"

#include "cluster/server_status.h"
#include "cluster/snapshot_summary.h"
#include "output/cluster_table.h"
#include "output/console.h"
#include "output/jetstream_line.h"
#include "output/line_printer.h"
#include "playbook/forecast.h"
#include "playbook/table.h"
#include "run/exit_code.h"
#include "upgrade/session.h"

#include <algorithm>

namespace upgrade {

namespace {

// Returns the members, the excluded servers that the plan describes, and the temporary node if it
// is running.
std::vector<std::string> shown_servers(const Session& session, const cluster::Snapshot& snapshot) {
  auto servers = session.servers();
  for (const auto& node : session.plan.excluded_nodes)
    servers.push_back(node.name);
  const auto& temp = session.plan.temp_node;
  if (!temp) return servers;
  const auto* sample = snapshot.find(temp->node.name);
  if (sample == nullptr || !sample->varz) std::erase(servers, temp->node.name);
  return servers;
}

output::Notes notes_of(const Session& session) {
  output::Notes notes;
  for (const auto& node : session.plan.excluded_nodes)
    notes[node.name] = "excluded";
  return notes;
}

output::Drains drains_of(const Session& session, const cluster::Snapshot& snapshot) {
  output::Drains drains;
  const auto& drain = session.plan.policy.drain;
  const bool has_access = session.poller->system() != nullptr;
  for (const auto& [node, sample] : snapshot.nodes) {
    if (!sample.varz) continue;
    const auto& version = sample.varz->version;
    const bool can_move = has_access && !sample.varz->connect_urls.empty();
    const auto duration =
        playbook::drain_time(drain, can_move, version, cluster::client_count(sample));
    const bool in_batches = playbook::can_drain_in_batches(drain, can_move, version);
    drains[node] = playbook::about(duration) + (in_batches ? " in batches" : "");
  }
  return drains;
}

bool all_healthy(const Session& session, const cluster::Snapshot& snapshot) {
  return std::all_of(
      session.plan.nodes.begin(), session.plan.nodes.end(), [&](const plan::Node& node) {
        return cluster::state_of(snapshot.find(node.name)) == "healthy";
      });
}

int print_status(Session& session) {
  const auto snapshot = session.poller->poll_now();
  const auto servers = shown_servers(session, snapshot);
  const auto drains = drains_of(session, snapshot);
  if (session.settings.output == output::Output::json) {
    output::print_line(output::cluster_json(servers, snapshot, drains).dump_pretty());
  } else if (session.settings.output == output::Output::jsonl) {
    output::print_line(output::cluster_json(servers, snapshot, drains).dump());
  } else {
    const auto terminal = session.settings.terminal();
    for (const auto& line :
         format_table(output::cluster_table(servers, snapshot, notes_of(session), terminal, drains),
                      terminal))
      output::print_line(line);
    if (const auto line = output::jetstream_line(snapshot); !line.empty()) output::print_line(line);
  }
  return all_healthy(session, snapshot) ? run::kSuccess : run::kRefused;
}

int watch_status(Session& session, base::nanoseconds interval) {
  if (session.settings.output != output::Output::text) {
    int code = run::kSuccess;
    do {
      code = print_status(session);
    } while (session.clock->wait(interval, session.settings.graceful()));
    return code;
  }
  output::LinePrinter printer(stdout, session.settings.terminal());
  // The poller has its own interval; explicit polls would double the requests.
  if (interval < std::chrono::seconds(1)) session.poller->set_pace(cluster::Poller::Pace::fast);
  auto snapshot = session.poller->poll_now();
  bool first = true;
  do {
    if (!std::exchange(first, false)) {
      snapshot = {};  // avoids holding two snapshots in memory
      snapshot = session.poller->latest();
    }
    const auto table = output::cluster_table(shown_servers(session, snapshot),
                                             snapshot,
                                             notes_of(session),
                                             printer.terminal(),
                                             drains_of(session, snapshot));
    auto lines = format_table(table, printer.terminal());
    if (auto line = output::jetstream_line(snapshot); !line.empty())
      lines.push_back(std::move(line));
    if (printer.terminal().smart) {
      printer.show(lines);
    } else {
      for (const auto& line : lines)
        output::print_line(line);
    }
  } while (session.clock->wait(interval, session.settings.graceful()));
  return all_healthy(session, snapshot) ? run::kSuccess : run::kRefused;
}

}  // namespace

int show_status(const Settings& settings, const StatusOptions& options) {
  const auto interval = base::parse_duration(options.interval);
  if (!interval)
    return output::fail(base::Error(interval.error()).in("--interval"), run::kUsageError);
  const auto [session, failure] = open_session(settings, options.source, Needs::monitoring);
  if (!session) return failure;
  return options.watch ? watch_status(*session, *interval) : print_status(*session);
}

}  // namespace upgrade
