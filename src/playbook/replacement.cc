// SPDX-License-Identifier: Apache-2.0
#include "playbook/replacement.h"

#include "playbook/repair.h"

namespace playbook {

namespace {

constexpr const char* kSuccessorArgument = "successor";

}  // namespace

void add_arguments(Playbook& playbook, const Replacement& replacement) {
  if (!replacement) return;
  for (auto& phase : playbook.phases) {
    for (auto& step : phase.steps) {
      step.args[kLeaving] = replacement.leaving;
      if (step.action == kPreflight && !replacement.successor.empty())
        step.args[kSuccessorArgument] = replacement.successor;
    }
  }
}

Replacement replacement_of(const Step& step) {
  return {step.argument(kLeaving), step.argument(kSuccessorArgument)};
}

Replacement replacement_of(const Steps& steps) {
  return steps.list.empty() ? Replacement() : replacement_of(steps.list.front());
}

bool ignores_release(const Steps& steps) {
  return is_repair(steps) || replacement_of(steps);
}

}  // namespace playbook
