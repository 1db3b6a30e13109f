// SPDX-License-Identifier: Apache-2.0
#include "playbook/replacement.h"

#include "base/contains.h"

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

std::string describe_stopped_replacement(const Steps& steps,
                                         const std::set<std::string>& done,
                                         const std::vector<std::string>& undo) {
  const auto leaving = replacement_of(steps).leaving;
  if (done.contains(step_id({}, "retire-server"))) return leaving + " has left the cluster.";
  return base::contains(undo, "reinstate-server")
             ? leaving + " holds no stream, and may be stopped."
             : "Streams and clients may have moved from " + leaving + " to other servers.";
}

}  // namespace playbook
