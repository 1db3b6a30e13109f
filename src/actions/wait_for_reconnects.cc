// SPDX-License-Identifier: Apache-2.0
#include "actions/action_factories.h"
#include "actions/manual_commands.h"
#include "actions/reconnects.h"
#include "actions/server.h"

// wait-for-reconnects: waits until the clients closed by lame-duck have reconnected, or names the
// missing ones. Runs after the member has been restarted, because clients that know only this
// member wait for it.
namespace actions {

namespace {

base::Result<void> apply(Context& context) {
  const auto* node = TRY(node_of(context));
  if (context.drained_clients == nullptr) return {};
  auto before = context.drained_clients->extract(node->name);
  return wait_for_reconnects(
      context, node->name, before ? std::optional(std::move(before.mapped())) : std::nullopt);
}

std::vector<std::string> manual_commands(const plan::Plan& plan, const playbook::Step&) {
  Lines lines;
  for (const auto& node : plan.nodes)
    lines.push_back(curl(node, "/connz") +
                    "   # all previous clients are connected to one of the nodes");
  return lines;
}

}  // namespace

Action wait_for_reconnects_action() {
  return {.name = "wait-for-reconnects",

          .apply = apply,
          .manual_commands = manual_commands};
}

}  // namespace actions
