// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/accounts/account.h"
#include "broker/protocol/writer.h"

#include <string_view>
#include <vector>

namespace broker {

class MessageTrace;
class Worker;

// A message that was delivered within this cluster and may have subscribers in others.
struct GatewayMessage {
  Worker& worker;
  Account& account;
  const OutgoingMessage& message;
  const std::vector<std::string_view>& served;  // queue groups that already received it

  // Set for messages from a leaf connection, which may go only to the queue groups listed in
  // `named` (space-separated).
  bool only_named = false;
  std::string_view named = {};

  MessageTrace* trace = nullptr;  // see Publisher::trace
};

// Interface to other clusters. Called on any worker thread; must not publish.
class GatewaySender {
 public:
  virtual ~GatewaySender() = default;

  // Returns the number of clusters that the message was sent to.
  virtual unsigned send(const GatewayMessage& message) = 0;
};

}  // namespace broker
