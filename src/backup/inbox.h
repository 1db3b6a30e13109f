// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "net/nats_connection.h"

#include <condition_variable>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <vector>

namespace backup {

using Connection = std::shared_ptr<net::NatsConnection>;

// A subject on which one transfer at a time receives its messages. Thread-safe.
class Inbox {
 public:
  explicit Inbox(std::string subject) : subject_(std::move(subject)) {}

  const std::string& subject() const { return subject_; }

  void push(const net::Message& message);

  // Waits for the next message. Can be canceled through the thread's WaitContext.
  base::Result<net::Message> pop(base::nanoseconds timeout);

  // Drops all messages from now on, so that an abandoned transfer holds no memory.
  void close();

 private:
  const std::string subject_;
  std::mutex mutex_;
  std::condition_variable_any arrived_;
  std::deque<net::Message> messages_;
  bool is_closed_ = false;
};

// Reuses inboxes, because a subscription and its thread last as long as their connection. One wildcard
// subscription would not do: a server waits two seconds for a literal one before each snapshot.
// Thread-safe.
class InboxPool {
 public:
  base::Result<std::shared_ptr<Inbox>> take(const Connection& connection);

  // REQUIRES: no further message will arrive.
  void give_back(const Connection& connection, std::shared_ptr<Inbox> inbox);

 private:
  std::mutex mutex_;
  std::map<Connection::weak_type, std::vector<std::shared_ptr<Inbox>>, std::owner_less<>> idle_;
};

}  // namespace backup
