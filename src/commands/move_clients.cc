// SPDX-License-Identifier: Apache-2.0
#include "commands/move_clients.h"

#include "base/text.h"
#include "clients/client_balance.h"
#include "commands/execute_run.h"
#include "commands/temp_node.h"
#include "output/console.h"
#include "playbook/temp_node_choice.h"

#include <fmt/format.h>

namespace commands {

namespace {

int run_action(Session& session,
               const std::string& action,
               const std::string& node,
               const std::string& verified) {
  NewRun new_run;
  new_run.playbook = action;
  new_run.command = action;
  new_run.verified = verified;
  new_run.steps.list = {{.id = playbook::step_id(node, action), .action = action, .node = node}};
  if (!session.poller->system()) {
    if (!session.complete_releases(release::ReleaseFor::temp_node)) return run::kRefused;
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

int drain_node(const Settings& settings, const PlanSource& source, const std::string& node) {
  const auto [session, failure] = open_session(settings, source);
  if (!session) return failure;
  session->mention_missing();
  if (!session->plan.find(node)) {
    output::print_error(fmt::format(
        "node '{}' not found; known nodes: {}", node, base::join(session->servers(), ", ")));
    return run::kUsageError;
  }
  if (!can_get_system_account(*session)) return run::kRefused;
  return run_action(*session, "drain", node, node + " drained; it still accepts new clients");
}

int rebalance_clients(const Settings& settings, const PlanSource& source) {
  const auto [session, failure] = open_session(settings, source);
  if (!session) return failure;
  session->mention_missing();
  if (!can_get_system_account(*session)) return run::kRefused;

  const int code = run_action(*session, "rebalance-clients", {}, "rebalance finished");
  if (code != run::kSuccess) return code;

  session->poller->refresh(cluster::Freshness::health());
  for (const auto& cluster : session->plan.clusters()) {
    const auto load = clients::clients_by_node(*session->poller, session->plan, cluster);
    if (!load) return output::fail(load.error(), run::kFailed);
    if (!clients::excess(*load).empty()) return run::kFailed;
  }
  return run::kSuccess;
}

}  // namespace commands
