// SPDX-License-Identifier: Apache-2.0
#include "controller/webhook_watch.h"

#include <utility>

#include <fmt/format.h>

namespace controller {

namespace {

constexpr int kFailuresOfOutage = 3;  // the Service takes a moment to include a new replica
constexpr int kPollsSkippedAfterSuccess = 2;

const base::Json& invalid_strategy() {
  static const auto kPatch = *base::Json::parse(
      R"({"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":{"partition":0}}}})");
  return kPatch;
}

}  // namespace

WebhookWatch::WebhookWatch(int port, TryPatch try_patch, Announce announce)
    : port_(port), try_patch_(std::move(try_patch)), announce_(std::move(announce)) {}

void WebhookWatch::poll(const View& view) {
  if (view.is_leader && polls_to_skip_-- > 0) return;
  polls_to_skip_ = 0;
  for (const auto& workload : view.workloads) {
    if (!view.is_leader || !workload.unmanaged_reason().empty()) continue;
    const auto tried = try_patch_(workload.set.name, invalid_strategy());
    if (tried) {
      polls_to_skip_ = kPollsSkippedAfterSuccess;
      break;
    }
    // Any other error, such as a missing permission, is no evidence.
    if (tried.error().what.contains("only allowed for updateStrategy")) return note_failure(view);
  }
  failures_ = 0;
  is_unreachable_ = false;
}

void WebhookWatch::note_failure(const View& view) {
  if (++failures_ != kFailuresOfOutage) return;
  is_unreachable_ = true;
  const auto text = fmt::format(
      "Let the API server reach port {} of the controller's Pods, and check the webhook's "
      "certificate and configuration. The API server does not call the webhook, so Pods are "
      "evicted "
      "unprepared, and a scale-down is not checked.",
      port_);
  for (const auto& workload : view.workloads)
    announce_(workload.set, {"WebhookUnreachable", text, true});
}

}  // namespace controller
