// SPDX-License-Identifier: Apache-2.0
#include "commands/drill.h"

#include "base/text.h"
#include "clients/applications.h"
#include "commands/execute_run.h"
#include "commands/temp_node.h"
#include "output/console.h"
#include "output/table.h"
#include "playbook/temp_node_choice.h"
#include "rules/behavior.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fnmatch.h>

namespace commands {

namespace {

const std::map<std::string, std::string> kDrillHints = {
    {"no-reconnect",
     "the client is still disconnected and may need a restart now; enable reconnects in the "
     "application before the upgrade"},
    {"same-server",
     "the client will be offline while its server restarts; give it the URLs of all servers, or "
     "enable server discovery"},
    {"slow",
     "the client misses messages while reconnecting; check its reconnect delay, how long "
     "authentication takes, and that it can reach every advertised address"},
};

// Returns why natsctl cannot disconnect single clients in this cluster.
std::vector<std::string> find_drill_obstacles(Session& session, const plan::ClusterView& view) {
  std::vector<std::string> obstacles;
  for (const auto& [name, node] : view.nodes) {
    if (!node.reachable) {
      obstacles.push_back(fmt::format("{}: {}", name, node.unreachable_reason));
    } else if (!playbook::can_disconnect_clients(node.version)) {
      obstacles.push_back(fmt::format("{} runs {}; only {} can disconnect individual clients",
                                      name,
                                      node.version,
                                      rules::Behavior("kick-request").releases()));
    }
  }

  if (auto* system = session.poller->system()) {
    if (const auto access = system->verify(); !access) obstacles.push_back(access.error().what);
  } else if (!playbook::can_give_access(session.plan, view)) {
    obstacles.emplace_back(
        "no access to the system account: add `system_auth` to the plan. Unless the cluster uses "
        "operator mode (JWT), you can instead define a `temp_node` that is not already in use");
  }
  return obstacles;
}

// Removes the excluded applications. A pattern without a match is an error, because a typo would
// disconnect the application that the operator meant to exclude.
base::Result<void> exclude_applications(clients::Applications& applications,
                                        const std::vector<std::string>& patterns) {
  const auto all = applications;
  for (const auto& pattern : patterns) {
    const auto matches = [&](const auto& entry) {
      const auto& name = entry.first.name;
      return name == pattern || ::fnmatch(pattern.c_str(), name.c_str(), 0) == 0;
    };
    if (std::none_of(all.begin(), all.end(), matches)) {
      return base::Error(
          base::ErrorCode::not_found,
          fmt::format(
              "--exclude: no application matches '{}'; use --dry-run to list the applications",
              pattern));
    }
    std::erase_if(applications, matches);
  }
  return {};
}

// Returns one step per application, plus steps to add and remove a temporary node if one is needed
// for system account access.
playbook::Steps drill_steps(const Session& session,
                            const clients::Applications& applications,
                            const DrillOptions& options) {
  playbook::Steps steps;
  for (const auto& [application, connections] : applications) {
    steps.list.push_back({.id = fmt::format("cluster/test-reconnect-{}", steps.list.size() + 1),
                          .action = "test-reconnect",
                          .node = {},
                          .args = {{"application", application.name},
                                   {"library", application.library},
                                   {"interval", options.interval},
                                   {"timeout", options.timeout}}});
  }
  if (session.poller->system()) return steps;
  return with_access_node(session.plan, steps.list);
}

void print_drill_table(const output::Table& table, const Settings& settings) {
  if (settings.output != output::Output::text) return;
  for (const auto& line : output::format_table(table, settings.terminal()))
    output::print_line(line);
}

// Adds the verdicts to the table of applications and prints it. Returns the exit code.
int report_verdicts(output::Table table, const RunSummary& summary, const Settings& settings) {
  table.heads.insert(table.heads.end(), {"RESULT", "DETAIL"});
  auto row = table.rows.begin();
  std::multiset<std::string> results;
  for (const auto& event : summary.events) {
    const auto* finished = event.as<run::StepFinished>();
    if (finished == nullptr || !finished->verdict) continue;
    row->insert(row->end(), {finished->verdict->result, finished->verdict->detail});
    results.insert(finished->verdict->result);
    ++row;
  }
  table.rows.erase(row, table.rows.end());

  if (settings.output == output::Output::text && !results.empty()) {
    output::print_line("");
    print_drill_table(table, settings);
    output::print_line(fmt::format(
        "\n{} of {} passed", results.count("ok"), base::count_of(results.size(), "application")));
    for (const auto& [result, hint] : kDrillHints) {
      if (results.contains(result)) output::print_line(fmt::format("{}: {}", result, hint));
    }
  }
  return summary.exit_code();
}

}  // namespace

int run_drill(const Settings& settings, const DrillOptions& options) {
  if (!duration_option("--interval", options.interval) ||
      !duration_option("--timeout", options.timeout))
    return run::kUsageError;
  const auto [session, failure] = open_session(settings, options.source);
  if (!session) return failure;
  session->mention_missing();
  session->plan.probe.reset();  // no server is stopped

  const auto obstacles = find_drill_obstacles(*session, session->view());
  for (const auto& obstacle : obstacles)
    output::print_error(obstacle);
  if (!obstacles.empty()) return run::kRefused;

  auto applications = clients::list_applications(*session->poller, session->plan);
  if (!applications) return output::fail(applications.error(), run::kRefused);
  if (const auto excluded = exclude_applications(*applications, options.exclude); !excluded)
    return output::fail(excluded.error(), run::kUsageError);
  if (applications->empty()) {
    output::print_error("nothing to test: no application is connected, or all are excluded");
    return run::kRefused;
  }

  output::Table table{.heads = {"APPLICATION", "LIBRARY", "CONNECTIONS"}, .rows = {}};
  for (const auto& [application, connections] : *applications)
    table.rows.push_back(
        {application.name, application.library, std::to_string(connections.size())});
  const NewRun new_run{
      .steps = drill_steps(*session, *applications, options),
      .forecast = {},
      .playbook = "drill",
      .command = "drill",
      .verified = "drill completed; each step shows the result for one application"};

  if (options.dry_run || !options.yes) print_drill_table(table, settings);
  if (options.dry_run) {
    if (settings.output != output::Output::text) output::print_line(to_json(new_run.steps).dump());
    return run::kSuccess;
  }

  const auto question = "A client that does not reconnect stays offline. " +
                        with_target("Close one connection per application", session->target()) +
                        "?";
  if (const int code = options.yes ? run::kSuccess : output::ask_to_confirm(question)) return code;
  if (!session->poller->system() && !session->complete_releases(release::ReleaseFor::temp_node))
    return run::kRefused;
  return report_verdicts(std::move(table), execute_run(*session, new_run, {}), settings);
}

}  // namespace commands
