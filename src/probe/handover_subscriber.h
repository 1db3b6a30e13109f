// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "probe/message_ledger.h"
#include "probe/probe_connection.h"

#include <vector>

namespace probe {

// Subscribes on two servers at once, including its home server when that is available; see
// traffic_probe.h. maintain() must be called often.
//
// Not thread-safe.
class HandoverSubscriber {
 public:
  HandoverSubscriber(const ServerList& servers,
                     MessageLedger& ledger,
                     base::Clock& clock,
                     std::size_t home);

  // Connects to one server, and to a second one if there is any. Returns the error of the last
  // attempt if none is available.
  base::Result<void> start();

  // Replaces at most one lost or lame duck connection per call, and reconnects to the home server
  // when possible. A replaced connection stays open briefly to receive in-flight messages.
  void maintain();

 private:
  struct Listener {
    ProbeConnection link;
    std::shared_ptr<std::atomic<bool>> has_received;  // a message has arrived on this connection
    base::Time retired_at = {};                       // when it was replaced
  };

  // Returns whether there is a usable connection to `server`.
  bool is_subscribed_on(std::size_t server) const;
  std::size_t count_usable() const;
  base::Result<void> subscribe_on(ProbeConnection link);
  base::Result<void> subscribe_on_next();
  void retire(std::vector<Listener>::iterator listener);

  MessageLedger& ledger_;
  base::Clock& clock_;
  ServerSelector selector_;
  std::string subject_;
  int id_;
  int connections_ = 0;
  base::Time retry_at_ = {};         // earliest next attempt, after no server was available
  std::vector<Listener> listeners_;  // two; three until a new one has received a message
  std::vector<Listener> retired_;
};

}  // namespace probe
