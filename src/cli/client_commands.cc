// SPDX-License-Identifier: Apache-2.0

// The drain and rebalance commands: move clients without stopping a server.
#include "base/text.h"
#include "cli/execute_run.h"
#include "clients/client_balance.h"

#include <CLI/CLI.hpp>
#include <fmt/format.h>

namespace cli {

namespace {

struct MoveOptions {
  std::string node;
  std::string plan;
  double max_over_mean = 1.2;
};

int run_step(Session& session, playbook::Step step, const std::string& verified) {
  NewRun new_run;
  new_run.playbook = step.action;
  new_run.command = step.action;
  new_run.verified = verified;
  new_run.steps.list = {std::move(step)};
  return execute_run(session, new_run, {}).exit_code;
}

bool has_system_account(Session& session) {
  session.poller->poll_now();
  if (session.poller->system()) return true;
  print_error(
      "no system account access: set `system_auth` in the plan, or use --system-user or "
      "--system-creds");
  return false;
}

int drain(const Globals& globals, const MoveOptions& options) {
  const auto session = Session::open(globals, options.plan);
  if (!session) return run::kUsageError;
  if (!session->plan.find(options.node)) {
    print_error(fmt::format("node '{}' not found in {}; known nodes: {}",
                            options.node,
                            options.plan,
                            base::join(session->servers(), ", ")));
    return run::kUsageError;
  }
  if (!has_system_account(*session)) return run::kPreflightFailed;
  playbook::Step step{.id = options.node + "/drain",
                      .action = "drain",
                      .node = options.node,
                      .args = {},
                      .gate = {}};
  return run_step(
      *session, std::move(step), options.node + " drained; it still accepts new clients");
}

int rebalance(const Globals& globals, const MoveOptions& options) {
  const auto session = Session::open(globals, options.plan);
  if (!session) return run::kUsageError;
  if (!has_system_account(*session)) return run::kPreflightFailed;
  playbook::Step step{.id = "cluster/rebalance-clients",
                      .action = "rebalance-clients",
                      .node = {},
                      .args = {{"max_over_mean", fmt::format("{}", options.max_over_mean)}},
                      .gate = {}};
  const int code = run_step(*session, std::move(step), "clients rebalanced");
  if (code != run::kSuccess) return code;
  session->poller->poll_now();
  bool all_balanced = true;
  for (const auto& cluster : session->plan.clusters()) {
    const auto load = clients::clients_by_node(*session->poller, session->plan, cluster);
    if (!load) return fail(load.error(), run::kHalted);
    print_line(clients::describe_load(*load));
    const bool is_balanced =
        clients::summarize_load(*load).max_over_mean() <= options.max_over_mean ||
        !clients::imbalance_reason(*load, options.max_over_mean).empty();
    all_balanced = all_balanced && is_balanced;
  }
  return all_balanced ? run::kSuccess : run::kHalted;
}

}  // namespace

Command drain_command() {
  return {
      "drain",
      "Move the clients of a node to other servers without stopping it",
      [](CLI::App& app) -> Run {
        auto options = std::make_shared<MoveOptions>();
        app.add_option("NODE", options->node, "Name of the node")->required()->type_name("");
        app.add_option("PLAN", options->plan, "Path of the plan file")->required()->type_name("");
        return [options](const Globals& globals) { return drain(globals, *options); };
      }};
}

Command rebalance_command() {
  return {
      "rebalance", "Distribute the clients evenly over the servers", [](CLI::App& app) -> Run {
        auto options = std::make_shared<MoveOptions>();
        app.add_option("PLAN", options->plan, "Path of the plan file")->required()->type_name("");
        app.add_option("--max-over-mean",
                       options->max_over_mean,
                       "Maximum clients of a server relative to the mean; default 1.2")
            ->check(CLI::Range(1.0, 100.0).description(""))
            ->type_name("RATIO");
        return [options](const Globals& globals) { return rebalance(globals, *options); };
      }};
}

}  // namespace cli
