// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "base/units.h"
#include "net/nats_connection.h"
#include "plan/plan.h"

#include <functional>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

// The NATS clients that implement `natsctl sub`, `pub` and `request`, so that the tutorials require
// no other tool. They use the libnats defaults, and therefore behave like ordinary clients during
// an upgrade.
namespace net {

struct ClientOptions {
  std::vector<std::string> servers;  // server URLs, such as "nats://127.0.0.1:4222"
  plan::Auth auth;
  base::nanoseconds timeout = std::chrono::seconds(2);
};

// The callbacks and message limit for subscribe(). The callbacks are never called concurrently.
struct SubscribeOptions {
  std::function<void(const Message&)> on_message;
  // Called with status messages such as "connected to nats://127.0.0.1:4222".
  std::function<void(const std::string& status)> on_status;
  int max_messages = 0;  // stops after this number of messages; 0: runs until `stop` is requested
};

// Receives messages until `stop` is requested or `max_messages` have arrived. Retries indefinitely
// if the connection is lost.
base::Result<void> subscribe(const ClientOptions& client,
                             const std::string& subject,
                             const SubscribeOptions& options,
                             const std::stop_token& stop);

// Publishes the messages returned by `next`, one at a time: each is confirmed by the server before
// the next one is requested. A message that is unconfirmed when its server disconnects is resent to
// another server, so it may arrive twice. Returns when `next` returns nothing or `stop` is
// requested.
base::Result<void> publish(const ClientOptions& client,
                           const std::string& subject,
                           const std::function<std::optional<std::string>()>& next,
                           const std::stop_token& stop);

base::Result<std::string> request(const ClientOptions& client,
                                  const std::string& subject,
                                  const std::string& data);

}  // namespace net
