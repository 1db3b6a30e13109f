// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "probe/message_ledger.h"
#include "probe/probe_connection.h"

#include <deque>

namespace probe {

// Publishes the traffic probe's numbered messages and tracks which of them a server has confirmed;
// see traffic_probe.h. A message is resent on a new connection only if the original connection
// closed or no confirmation arrived.
//
// At most kWindow messages are unconfirmed at a time, so that all of them can be resent within one
// confirmation timeout.
//
// Each publisher has a preferred ("home") server. A newly started server accepts messages before it
// has learned the cluster's subscriptions, so the publisher switches back only after every
// HandoverSubscriber has received a test message through that server.
//
// Not thread-safe.
class ConfirmedPublisher {
 public:
  static constexpr std::size_t kWindow = 1000;

  ConfirmedPublisher(const ServerList& servers,
                     MessageLedger& ledger,
                     base::Clock& clock,
                     std::size_t home = 0);

  base::Result<void> start();

  // Publishes an unnumbered test message (a greeting) to check that the subscribers are reachable.
  // They report its arrival through MessageLedger::greeted().
  base::Result<void> greet(const std::string& greeting);

  // Publishes up to `messages` new messages and waits for the server to confirm them, keeping at
  // most kWindow unconfirmed. If the current server is in lame duck mode, switches to another
  // server first. Unsent and unconfirmed messages stay queued for the next call. Backs off if two
  // servers in a row fail to confirm.
  void send(int messages);

  bool all_confirmed() const { return unconfirmed_.empty(); }

 private:
  base::Result<void> connect_to_next();
  bool publish_and_confirm();
  void return_home();

  const ServerList& servers_;
  MessageLedger& ledger_;
  base::Clock& clock_;
  ServerSelector selector_;
  std::optional<ProbeConnection> link_;
  // A new connection to the publisher's preferred server. The publisher switches to this connection
  // once a test message sent over it has reached every HandoverSubscriber.
  std::optional<ProbeConnection> home_;
  std::string greeting_;  // greeting sent over `home_`
  std::deque<std::int64_t> unconfirmed_;
  std::size_t attempted_ = 0;  // how many of `unconfirmed_` were sent on any connection
  std::size_t sent_here_ = 0;  // how many of `unconfirmed_` were sent on this connection
  base::Time retry_at_ = {};   // earliest next attempt, after both attempts of a call failed
};

}  // namespace probe
