// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "controller/metrics.h"
#include "platform/kubernetes/stateful_set_client.h"

#include <atomic>
#include <functional>
#include <string>

namespace controller {

// Notices that the API server does not call the webhook. The webhook fails open, so a firewall, a wrong
// certificate or a deleted configuration causes no error anywhere.
//
// The test is a dry run of a patch that adds `rollingUpdate` to the OnDelete strategy. Kubernetes rejects
// that unless the webhook has removed the field (admission.h).
// Source: kubernetes/apiserver pkg/admission/plugin/webhook
class WebhookWatch {
 public:
  static constexpr base::nanoseconds kInterval = std::chrono::seconds(20);

  using TryPatch =
      std::function<base::Result<base::Json>(const std::string& stateful_set, const base::Json&)>;
  using Announce = std::function<void(const platform::StatefulSet&, const platform::Event&)>;

  WebhookWatch(int port, TryPatch try_patch, Announce announce);

  // Call this once per kInterval, from one thread. On the leader, it may block for the webhook's timeout.
  // Announces each outage once, after three failed tests in a row.
  void poll(const View& view);

  bool is_unreachable() const { return is_unreachable_; }  // thread-safe

 private:
  void note_failure(const View& view);

  int port_;
  TryPatch try_patch_;
  Announce announce_;
  int failures_ = 0;
  int polls_to_skip_ = 0;
  std::atomic<bool> is_unreachable_ = false;
};

}  // namespace controller
