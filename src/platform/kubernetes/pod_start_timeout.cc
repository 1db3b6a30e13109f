// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/pod_start_timeout.h"

#include "base/units.h"

namespace platform {

namespace {

constexpr base::nanoseconds kMaxPodStartTimeout = std::chrono::minutes(5);
constexpr base::nanoseconds kSchedulingTimeout = std::chrono::minutes(1);
constexpr base::nanoseconds kImageErrorGracePeriod = std::chrono::seconds(30);

base::nanoseconds start_limit_of(const Pod& pod) {
  if (pod.terminating) return kMaxPodStartTimeout;
  if (pod.exited) return {};
  if (is_image_error(pod)) return kImageErrorGracePeriod;
  return pod.reason == "Unschedulable" ? kSchedulingTimeout : kMaxPodStartTimeout;
}

}  // namespace

bool is_pending(const Pod& pod) {
  return is_starting(pod) || pod.reason == "Unschedulable" || pod.reason == "SchedulingGated" ||
         pod.reason == "SchedulerError" || pod.reason == "CreateContainerConfigError" ||
         (is_image_error(pod) && pod.reason != "InvalidImageName");
}

bool PodStartTimeout::has_expired(const Pod& pod) {
  const auto now = base::current_clock().now();
  // During startup, the message shows progress because it names the current init container. After
  // an error, use the reason, because the message may change with each retry.
  const auto& state = is_starting(pod) ? pod.message : pod.reason;
  if (seen_states_.insert(pod.terminating ? "Terminating" : state).second) last_progress_ = now;
  limit_ = start_limit_of(pod);
  return now - last_progress_ >= limit_;
}

std::string PodStartTimeout::limit() const {
  return base::format_duration(limit_);
}

}  // namespace platform
