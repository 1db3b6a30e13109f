// SPDX-License-Identifier: Apache-2.0
#include "actions/action_factories.h"
#include "actions/common/lame_duck_mode.h"
#include "actions/common/manual_commands.h"
#include "actions/common/server.h"

#include <fmt/core.h>

// lame-duck: moves the clients of a member, and stops its server by lame duck mode (lame_duck_mode.h).
namespace actions {

namespace {

base::Result<ActionStatus> probe(Context& context) {
  const auto* node = TRY(node_of(context));
  context.facts.reset();  // a probe needs current data
  const auto facts = TRY(facts_of(context, *node));
  if (!facts.running) return ActionStatus::yes;
  const auto before = context.before.find(node->name);
  const auto snapshot = context.poller.poll_now(node->name);
  const auto* sample = snapshot.find(node->name);
  const bool is_restarted = before != context.before.end() && sample && sample->varz &&
                            sample->varz->server_id != before->second.server_id &&
                            sample->varz->version == context.plan.release.version;
  // The state of the cluster takes precedence over the journal.
  if (is_restarted) return ActionStatus::yes;
  return is_in_lame_duck_mode(*facts.running, *node) && !facts.running->release.empty()
             ? ActionStatus::partly
             : ActionStatus::no;
}

base::Result<void> apply(Context& context) {
  const auto* node = TRY(node_of(context));
  TRY(adopt(context, *node));
  auto server = verified_server(context, *node);
  if (!server && server.error().code == base::ErrorCode::not_found) return {};
  if (!server) return std::move(server).error();
  return drain_and_stop(context, *node, *server);
}

std::vector<std::string> manual_commands(const plan::Plan& plan, const playbook::Step& step) {
  const auto* node = manual_node(plan, step);
  return node ? runbook_of(plan, *node)->drain() : Lines();
}

}  // namespace

Action lame_duck() {
  return {.name = "lame-duck", .probe = probe, .apply = apply, .manual_commands = manual_commands};
}

}  // namespace actions
