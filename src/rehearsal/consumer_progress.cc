// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/consumer_progress.h"

#include "base/text.h"

namespace rehearsal {

namespace {

// Returns whether the consumer may hold messages back although it works. After a restart, it waits for
// the acks or the flow control responses that were lost, or for its pinned client.
bool may_hold_back(const base::Json& info) {
  const auto& config = info["config"];
  const auto limit = config["max_ack_pending"].integer();
  return (limit > 0 && info["num_ack_pending"].integer() >= limit) ||
         config["flow_control"].boolean() || config["replay_policy"].text() == "original" ||
         config["rate_limit_bps"].integer() > 0 ||
         config["priority_policy"].text() == "pinned_client";
}

}  // namespace

void ConsumerProgress::delivered(std::string ack_subject) {
  last_ack_subject_ = std::move(ack_subject);
  has_delivery_ = true;
}

void ConsumerProgress::begin_check() {
  has_delivery_ = has_confirmation_ = false;
}

std::string ConsumerProgress::find_problem(const base::Json& info) const {
  if (last_ack_subject_.empty()) return {};
  if (const auto waiting = info["num_pending"].unsigned_integer();
      waiting > 0 && !has_delivery_ && !may_hold_back(info))
    return "has stopped delivering, with a backlog of " + base::count_of(waiting, "message");
  if (info["config"]["ack_policy"].text() != "none" && !has_confirmation_)
    return "has stopped confirming acks";
  return {};
}

}  // namespace rehearsal
