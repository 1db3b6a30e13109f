// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/kubernetes/pod.h"

#include <chrono>
#include <string>

// Decides how long to wait for the server in a new Pod to start. Gives up immediately if the server
// exits, after 30 seconds of image pull errors (the kubelet retries), and after one minute if the
// Pod is unschedulable. Otherwise allows five minutes, since a different Kubernetes node may have
// to attach the volume and pull the image.
namespace platform {

class PodStartTimeout {
 public:
  // Resets the image pull and scheduling timeouts before waiting for another Pod. Does not reset
  // the overall five-minute limit.
  void restart();
  // Returns whether to stop waiting for the Pod. If so, `pod.message` gives the reason.
  bool has_failed(const Pod& pod);
  bool has_expired() const;
  std::string max_duration() const;  // the overall time limit, formatted as in "5m"

 private:
  using Clock = std::chrono::steady_clock;

  Clock::time_point start_time_ = Clock::now();
  Clock::time_point reason_since_ = start_time_;
  std::string reason_;
};

}  // namespace platform
