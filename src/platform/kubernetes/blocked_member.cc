// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/blocked_member.h"

#include "base/log.h"
#include "platform/kubernetes/pod_differences.h"
#include "platform/kubernetes/stateful_set_client.h"
#include "platform/kubernetes/temporary_pod.h"
#include "platform/kubernetes/trial_pod.h"

#include <algorithm>

#include <fmt/core.h>

namespace platform {

namespace {

using base::Json;

// Quota usage and the scheduler's cache lag behind the deletion of the previous Pod.
constexpr auto kBlockedCheckInterval = std::chrono::seconds(5);
constexpr auto kPreemptionGracePeriod = std::chrono::seconds(3);

// Returns whether an up-to-date Pod is waiting for resources. An outdated Pod does not count: its
// requests may be too high, and replacing it needs a trial Pod.
// Source: kubernetes pkg/scheduler/framework/plugins/noderesources/fit.go
bool needs_capacity(const StatefulSet& set, const Pod& pod) {
  return pod.reason == "Unschedulable" && pod.revision == set.revision &&
         (pod.message.contains("Insufficient ") || pod.message.contains("Too many pods"));
}

// Repeats the StatefulSet controller's create request as a dry run. FailedCreate Events have the
// same text, but they may be stale, and reading them needs an extra permission.
std::string find_creation_error(Kubectl& kubectl, const StatefulSet& set, const std::string& name) {
  const auto admitted = preview_member(kubectl, set, name);
  const bool has_appeared = !admitted && admitted.error().code == base::ErrorCode::protocol;
  return admitted || has_appeared ? "" : "FailedCreate: " + admitted.error().what;
}

base::Result<void> preempt_own_pods(Kubectl& kubectl,
                                    const StatefulSet& set,
                                    const std::string& member) {
  for (const auto* label : {kTemporaryLabel, kTrialLabel}) {
    const auto pods = TRY(kubectl.list("pod", label));
    for (const auto& pod : pods.items()) {
      const auto& metadata = pod["metadata"];
      const bool is_own = belongs_to(pod, set.name) ||
                          stateful_set_of(metadata["labels"][kTrialLabel].text()) == set.name;
      // A member could have the label too, through its template.
      const bool is_member = metadata["labels"]["controller-revision-hash"].is_text();
      if (!is_own || is_member || metadata["deletionTimestamp"].is_text()) continue;
      TRY(kubectl.remove(pod, kPreemptionGracePeriod));
      add_event(
          kubectl,
          set,
          {"PodPreempted",
           fmt::format("Deleted Pod {} to make room for {}", metadata["name"].text(), member)});
    }
  }
  return {};
}

}  // namespace

base::Result<bool> has_blocked_member(Kubectl& kubectl, const StatefulSet& set) {
  const auto pods = TRY(kubectl.list("pod", set.selector()));
  return std::ranges::count_if(pods.items(), [&](const Json& pod) {
           return belongs_to(pod, set.name) && !needs_capacity(set, read_pod(pod, {}));
         }) < set.replicas;
}

std::string BlockedMemberWatch::update(Kubectl& kubectl,
                                       const StatefulSet& set,
                                       const Pod& member) {
  const bool is_missing = member.uid.empty();
  if (!is_missing) rejection_.clear();
  if (!is_missing && !needs_capacity(set, member)) {
    next_check_.reset();
    return {};
  }

  const auto now = base::current_clock().now();
  if (!next_check_) next_check_ = now + kBlockedCheckInterval;
  if (now < *next_check_) return rejection_;
  next_check_ = now + kBlockedCheckInterval;

  if (is_missing) rejection_ = find_creation_error(kubectl, set, member.name);
  if (!is_missing || rejection_.contains("exceeded quota")) {
    if (const auto deleted = preempt_own_pods(kubectl, set, member.name); !deleted)
      base::log::warn("cannot make room for {}: {}", member.name, deleted.error().what);
  }
  return rejection_;
}

}  // namespace platform
