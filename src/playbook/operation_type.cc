// SPDX-License-Identifier: Apache-2.0
#include "playbook/operation_type.h"

#include "playbook/reload.h"
#include "playbook/repair.h"
#include "playbook/replacement.h"

#include <algorithm>

namespace playbook {

const OperationType& operation_of(const Steps& steps) {
  static const std::vector<OperationType> table = {
      {.playbook = kRepair,
       .noun = "repair",
       .has_steps = is_repair,
       .checks = Occasion::before_repair,
       .restores_messages = true},
      {.playbook = kReplace,
       .noun = "replacement",
       .has_steps = [](const Steps& some) { return static_cast<bool>(replacement_of(some)); },
       .checks = Occasion::before_replacement,
       .describe_stop = describe_stopped_replacement},
      {.playbook = kReload,
       .noun = "config change",
       .has_steps =
           [](const Steps& some) {
             return is_reload(some) && !has_effect(some, Effect::restarts_server);
           },
       .checks = Occasion::before_reload,
       .takes_turns = true,
       .ends_on_failure = true,
       .describe_stop = describe_stopped_reload},
      {.playbook = kReload,
       .noun = "config change",
       .has_steps = is_reload,
       .takes_turns = true,
       .ends_on_failure = true,
       .describe_stop = describe_stopped_reload},
      {.playbook = {},
       .noun = "change",
       .has_steps = [](const Steps&) { return true; },
       .takes_turns = true},
  };
  return *std::ranges::find_if(table, [&](const auto& row) { return row.has_steps(steps); });
}

}  // namespace playbook
