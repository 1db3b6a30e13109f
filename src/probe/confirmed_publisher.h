// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "probe/message_ledger.h"
#include "probe/probe_connection.h"

#include <deque>

namespace probe {

// Publishes numbered messages and tracks which of them a server has confirmed; see traffic_probe.h.
// A message is resent on the next connection only if its connection closed or failed to confirm it.
//
// At most kWindow messages are unconfirmed at a time, so that a resend fits within one confirmation
// timeout.
//
// The publisher prefers its home server. A newly started server accepts messages before it has
// learned the cluster's subscriptions, so the publisher switches back only after every handover
// subscriber has received a test message (a greeting) through that server.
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

  // Publishes a greeting: a message without a number, for MessageLedger::greeted().
  base::Result<void> greet(const std::string& greeting);

  // Publishes up to `messages` new messages, limited by the window, and waits for their
  // confirmation. Leaves a server in lame duck mode first. Unsent and unconfirmed messages stay
  // queued for the next call. After two servers in a row failed to confirm, the next attempt is
  // delayed.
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
  // Pending connection to the home server, held until all subscribers have received the greeting.
  std::optional<ProbeConnection> home_;
  std::string greeting_;  // greeting sent over `home_`
  std::deque<std::int64_t> unconfirmed_;
  std::size_t attempted_ = 0;  // how many of `unconfirmed_` were sent on any connection
  std::size_t sent_here_ = 0;  // how many of `unconfirmed_` were sent on this connection
  base::Time retry_at_ = {};   // earliest next attempt, after both attempts of a call failed
};

}  // namespace probe
