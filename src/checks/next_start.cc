// SPDX-License-Identifier: Apache-2.0
#include "checks/next_start.h"

#include "base/text.h"
#include "platform/for_each_node_parallel.h"
#include "platform/platform.h"

#include <map>
#include <mutex>

#include <fmt/format.h>

namespace checks {

namespace {

// Returns what the next start would change and the remedy, or an empty string.
base::Result<std::string> find_next_start_problem(const plan::Node& node,
                                                  const plan::Release& release,
                                                  platform::Executor& executor) {
  const auto& traits = platform::traits_of(node.executor);
  if (!traits.uses_images) {
    // For a server that runs the release, the audit reports only a replaced binary.
    const auto found = TRY(executor.audit_release(release));
    if (found.empty()) return std::string();
    return fmt::format(
        "{} Reinstall {}, and stop whatever has replaced it.", found.front().what, release.version);
  }
  if (!traits.starts_from_template) return std::string();  // a container keeps its image

  const auto facts = TRY(executor.facts());
  if (!facts.running || facts.next_image.empty() || facts.next_image == facts.running->image ||
      facts.next_image == release.image)
    return std::string();
  return fmt::format("The Pod template now has the image {}. Change it back to {}.",
                     facts.next_image,
                     facts.running->image);
}

}  // namespace

base::Result<void> verify_next_start(const plan::Plan& plan, platform::Executors& executors) {
  std::vector<const plan::Node*> members;
  for (const auto& node : plan.nodes)
    members.push_back(&node);
  std::mutex mutex;
  std::map<std::string, base::Result<std::string>> problems;
  platform::for_each_node_parallel(members, [&](const plan::Node& node) {
    auto problem = find_next_start_problem(node, plan.release_of(node), *executors.at(node.name));
    const std::lock_guard lock(mutex);
    problems.emplace(node.name, std::move(problem));
  });

  std::vector<std::string> lines;
  for (const auto& [name, problem] : problems) {
    if (!problem) return base::Error(problem.error()).in(name + ": cannot check its next start");
    if (!problem->empty())
      lines.push_back(fmt::format("{} would not restart with this version. {}", name, *problem));
  }
  if (lines.empty()) return {};
  return base::Error(base::ErrorCode::protocol, base::join(lines, "\n"));
}

}  // namespace checks
