// SPDX-License-Identifier: Apache-2.0
#include "actions/action_factories.h"
#include "actions/common/manual_commands.h"
#include "actions/common/reconnects.h"
#include "actions/common/server.h"

#include <algorithm>

// stop-node: stops the server with SIGINT, SIGTERM or SIGKILL. The exit code is not significant:
// after SIGTERM it is 1 up to 2.10, and 0 later. A server in lame duck mode ignores SIGTERM, but
// not SIGINT.
namespace actions {

namespace {

base::Result<ActionStatus> probe(Context& context) {
  const auto* node = TRY(node_of(context));
  context.facts.reset();  // a probe needs current data
  const auto facts = TRY(facts_of(context, *node));
  return facts.running ? ActionStatus::no : ActionStatus::yes;
}

// A recovery stops a failed server, which may not be able to list its clients.
bool is_planned(const Context& context) {
  return context.steps != nullptr &&
         std::ranges::any_of(context.steps->list,
                             [&](const auto& step) { return step.id == context.step.id; });
}

base::Result<void> apply(Context& context) {
  const auto* node = TRY(node_of(context));
  TRY(adopt(context, *node));
  const auto server = verified_server(context, *node);
  if (!server && server.error().code == base::ErrorCode::not_found) return {};
  if (!server) return server.error();
  TRY(is_planned(context) ? DrainRecorder(context, *node).confirm_stop() : confirm_stop(context));
  return stop_with_escalation(context, *node, server->id);
}

std::vector<std::string> manual_commands(const plan::Plan& plan, const playbook::Step& step) {
  const auto* node = manual_node(plan, step);
  if (!node) return {};
  return {runbook_of(plan, *node)->signal(platform::Signal::interrupt) +
          "   # an error is harmless if it has already exited"};
}

}  // namespace

Action stop_node() {
  return {.name = "stop-node", .probe = probe, .apply = apply, .manual_commands = manual_commands};
}

}  // namespace actions
