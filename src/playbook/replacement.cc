// SPDX-License-Identifier: Apache-2.0
#include "playbook/replacement.h"

#include "base/text.h"
#include "base/values.h"

#include <algorithm>

namespace playbook {

namespace {

constexpr const char* kSuccessorArgument = "successor";
constexpr const char* kAheadArgument = "ahead";

}  // namespace

std::vector<std::string> Replacement::all() const {
  auto servers = ahead;
  if (!leaving.empty()) servers.push_back(leaving);
  return servers;
}

std::string Replacement::names() const {
  return base::join(all(), ", ");
}

void set_leaving_servers(Replacement& replacement, const std::string& names) {
  auto list = base::read_list(names);
  // Sort Pods by descending ordinal. Their names are otherwise identical.
  std::ranges::sort(
      list, std::greater(), [](const auto& name) { return std::pair(name.size(), name); });
  list.erase(std::unique(list.begin(), list.end()), list.end());
  if (list.empty()) return;
  replacement.leaving = list.back();
  replacement.ahead.assign(list.begin(), list.end() - 1);
}

void add_arguments(Playbook& playbook, const Replacement& replacement) {
  if (!replacement) return;
  for (auto& phase : playbook.phases) {
    for (auto& step : phase.steps) {
      step.args[kLeaving] = replacement.leaving;
      if (!replacement.ahead.empty())
        step.args[kAheadArgument] = base::join(replacement.ahead, ",");
      if (step.action == kPreflight && !replacement.successor.empty())
        step.args[kSuccessorArgument] = replacement.successor;
    }
  }
}

Replacement replacement_of(const Step& step) {
  return {step.argument(kLeaving),
          step.argument(kSuccessorArgument),
          base::read_list(step.argument(kAheadArgument))};
}

Replacement replacement_of(const Steps& steps) {
  return steps.list.empty() ? Replacement() : replacement_of(steps.list.front());
}

std::string describe_stopped_replacement(const Steps& steps,
                                         const std::set<std::string>& done,
                                         const std::vector<std::string>& undo) {
  const auto leaving = replacement_of(steps).names();
  if (done.contains(step_id({}, "retire-server"))) return leaving + " has left the cluster.";
  return std::ranges::contains(undo, "reinstate-server")
             ? leaving + " no longer hosts any streams and may have been stopped."
             : "Streams and clients may have moved from " + leaving + " to other servers.";
}

}  // namespace playbook
