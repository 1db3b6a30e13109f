// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "probe/message_ledger.h"
#include "probe/probe_connection.h"

#include <vector>

namespace probe {

// A traffic probe subscriber that stays subscribed on two servers at once, so that it misses no
// messages when one of them restarts. One of the two is its preferred ("home") server whenever that
// server is available. The owner must call maintain() frequently.
//
// Not thread-safe.
class HandoverSubscriber {
 public:
  HandoverSubscriber(const ServerList& servers,
                     MessageLedger& ledger,
                     base::Clock& clock,
                     std::size_t home);

  // Subscribes on two servers, or on one if no second server is available. Returns the last
  // connection error if no server is available.
  base::Result<void> start();

  // Replaces a connection that was lost or whose server is in lame duck mode (at most one per
  // call), and reconnects to the preferred server when possible. A replaced connection stays open
  // briefly to receive in-flight messages.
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
  std::vector<Listener> listeners_;  // normally two; three while switching servers
  std::vector<Listener> retired_;
};

}  // namespace probe
