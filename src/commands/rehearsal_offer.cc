// SPDX-License-Identifier: Apache-2.0
#include "commands/rehearsal_offer.h"

#include "output/overview.h"

#include <algorithm>

namespace commands {

std::optional<base::nanoseconds> time_of_useful_rehearsal(const Review& review) {
  // Measured with three servers on two cores.
  constexpr auto kStartAndComparison = std::chrono::seconds(15);
  constexpr auto kPerHop = std::chrono::seconds(7);
  constexpr auto kPerRestart = std::chrono::seconds(6);
  const bool has_jetstream = std::ranges::any_of(
      review.now.nodes, [](const auto& node) { return cluster::has_jetstream(node.second); });
  if (!has_jetstream || output::other_releases(review.plan, review.now).empty() ||
      playbook::release_change_of(review.preview.steps) == playbook::ReleaseChange::none)
    return std::nullopt;
  return kStartAndComparison +
         (kPerHop + kPerRestart * std::ssize(review.plan.nodes)) * std::ssize(review.path.releases);
}

}  // namespace commands
