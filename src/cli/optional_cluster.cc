// SPDX-License-Identifier: Apache-2.0
#include "cli/optional_cluster.h"

#include <algorithm>

namespace cli {

bool names_cluster(const Globals& globals, const commands::PlanSource& source) {
  // Even without --statefulset, these must not select whatever ran last on this machine.
  const auto& kubernetes = source.search.kubernetes;
  return !source.locations.empty() || !platform::is_empty(source.search) ||
         !kubernetes.context.empty() || !kubernetes.name_space.empty() ||
         !kubernetes.kubeconfig.empty() || std::ranges::contains(globals.arguments, "--context") ||
         std::ranges::contains(globals.arguments, "--system-context");
}

}  // namespace cli
