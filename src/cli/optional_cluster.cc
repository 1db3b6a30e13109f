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

// A word that matches no run, and looks like neither a file nor an address, is a mistyped run ID.
bool names_run(const Globals& globals, const commands::PlanSource& source) {
  if (source.locations.size() != 1 || !platform::is_empty(source.search)) return false;
  const auto& word = source.locations.front();
  std::error_code failure;
  if (source.is_pipe() || run::fs::is_regular_file(word, failure)) return false;
  const auto run = globals.store().find(word);
  return run || run.error().code != base::ErrorCode::not_found ||
         word.find_first_of("./:") == std::string::npos;
}

}  // namespace cli
