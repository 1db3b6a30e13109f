// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/kubernetes/pod.h"

#include <chrono>
#include <string>

// Timeout for the start of a server in a new Pod. Expires immediately if the server has exited,
// after 30 seconds if the image cannot be pulled, because the kubelet retries, after a minute if
// the Pod cannot be scheduled, and otherwise after five minutes, because another Kubernetes node
// may have to attach the volume and pull the image.
namespace platform {

class PodStartTimeout {
 public:
  // Restarts the timeouts for image and scheduling before another Pod is awaited. The five minutes
  // are for all Pods together.
  void restart();
  // Returns whether to stop waiting; `message` of the Pod has the reason.
  bool has_failed(const Pod& pod);
  bool has_expired() const;
  std::string max_duration() const;  // the longest timeout: "5m"

 private:
  using Clock = std::chrono::steady_clock;

  Clock::time_point start_time_ = Clock::now();
  Clock::time_point reason_since_ = start_time_;
  std::string reason_;
};

}  // namespace platform
