// SPDX-License-Identifier: Apache-2.0
#include "upgrade/move_clients.h"

#include "base/text.h"
#include "clients/client_balance.h"
#include "output/console.h"
#include "playbook/temp_node_choice.h"
#include "upgrade/execute_run.h"
#include "upgrade/temp_node.h"

#include <fmt/format.h>

namespace upgrade {

namespace {

int run_step(Session& session, playbook::Step step, const std::string& verified) {
  NewRun new_run;
  new_run.playbook = step.action;
  new_run.command = step.action;
  new_run.verified = verified;
  new_run.steps.list = {std::move(step)};
  if (!session.poller->system()) {
    if (!session.complete_releases()) return run::kRefused;
    new_run.steps = with_access_node(session.plan, new_run.steps.list);
  }
  return execute_run(session, new_run, {}).exit_code();
}

bool can_get_system_account(Session& session) {
  const auto view = session.view();
  if (session.poller->system() || playbook::can_give_access(session.plan, view)) return true;
  output::print_error(
      "no system account access: set `system_auth` in the plan, or use --system-user or "
      "--system-creds");
  return false;
}

}  // namespace

int drain_node(const Settings& settings, const MoveOptions& options) {
  const auto [session, failure] = open_session(settings, options.source);
  if (!session) return failure;
  if (!session->plan.find(options.node)) {
    output::print_error(fmt::format("node '{}' not found; known nodes: {}",
                                    options.node,
                                    base::join(session->servers(), ", ")));
    return run::kUsageError;
  }
  if (!can_get_system_account(*session)) return run::kRefused;

  playbook::Step step{.id = options.node + "/drain",
                      .action = "drain",
                      .node = options.node,
                      .args = {},
                      .gate = {}};
  return run_step(
      *session, std::move(step), options.node + " drained; it still accepts new clients");
}

int rebalance_clients(const Settings& settings, const MoveOptions& options) {
  const auto [session, failure] = open_session(settings, options.source);
  if (!session) return failure;
  if (!can_get_system_account(*session)) return run::kRefused;

  const playbook::Step step{.id = "cluster/rebalance-clients",
                            .action = "rebalance-clients",
                            .node = {},
                            .args = {{"max_over_mean", fmt::format("{}", options.max_over_mean)}},
                            .gate = {}};
  const int code = run_step(*session, step, "rebalance finished");
  if (code != run::kSuccess) return code;

  session->poller->refresh(cluster::Freshness::health());
  for (const auto& cluster : session->plan.clusters()) {
    const auto load = clients::clients_by_node(*session->poller, session->plan, cluster);
    if (!load) return output::fail(load.error(), run::kFailed);
    if (!clients::excess(*load, step).empty()) return run::kFailed;
  }
  return run::kSuccess;
}

}  // namespace upgrade
