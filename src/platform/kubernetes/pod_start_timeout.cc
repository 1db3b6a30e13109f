// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/pod_start_timeout.h"

#include "base/units.h"

namespace platform {

namespace {

constexpr base::nanoseconds kMaxPodStartTimeout = std::chrono::minutes(5);
constexpr base::nanoseconds kSchedulingTimeout = std::chrono::minutes(1);
constexpr base::nanoseconds kImageErrorGracePeriod = std::chrono::seconds(30);

}  // namespace

void PodStartTimeout::restart() {
  reason_.clear();
  reason_since_ = Clock::now();
}

bool PodStartTimeout::has_failed(const Pod& pod) {
  const auto now = Clock::now();
  if (pod.reason != reason_) {
    reason_ = pod.reason;
    reason_since_ = now;
  }
  return pod.exited || (is_image_error(pod) && now - reason_since_ >= kImageErrorGracePeriod) ||
         (pod.reason == "Unschedulable" && now - reason_since_ >= kSchedulingTimeout) ||
         has_expired();
}

bool PodStartTimeout::has_expired() const {
  return Clock::now() - start_time_ >= kMaxPodStartTimeout;
}

std::string PodStartTimeout::max_duration() const {
  return base::format_duration(kMaxPodStartTimeout);
}

}  // namespace platform
