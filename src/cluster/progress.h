// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "base/units.h"

#include <cstdint>
#include <optional>
#include <string>

namespace cluster {

// What shows that work is waiting.
enum class Backlog {
  none,
  undelivered,  // a consumer has messages, and clients that wait for them
  unrequested,  // a consumer has messages, but no client asks for them
  unacked,      // a consumer has delivered messages, and waits for their acks
  uncopied,     // the origin of a mirror or source has new messages
  bypassed,     // other subscribers of the same subject receive messages
  silent,       // a busy subscription receives nothing, although no publisher has stopped
};

// The longest pause of a client library after a leader change, with a margin.
inline constexpr base::nanoseconds kMaxClientPause = std::chrono::seconds(65);

// Decides whether one piece of work is moving, idle or stuck (invariant I44). It is stuck if it has
// moved before, and has now had a backlog for longer than its own habits or a client's usual pause
// explain. No I/O.
class Progress {
 public:
  struct Reading {
    base::Time time;
    std::string node;             // that has handled the work
    std::string process;          // counts of different processes are not compared
    std::uint64_t completed = 0;  // messages since the previous reading
    Backlog backlog = Backlog::none;
  };

  // Readings must be added in order.
  void add(const Reading& reading);

  // Records that the work has moved before the first reading.
  void assume_active() { is_assumed_active_ = true; }

  // Returns whether the work has moved, and quickly enough to tell when it is stuck.
  bool is_active() const;

  // Returns whether it moves about once a second or more, and has done so recently.
  bool is_frequent() const;

  bool is_stuck() const;

  // Returns whether it has certainly moved after `time`.
  bool has_moved_since(base::Time time) const { return moves_ > 0 && moved_after_ >= time; }

  // The last move happened on this node, between these times.
  const std::string& moved_on() const { return moved_on_; }

  base::Time moved_after() const { return moved_after_; }

  base::Time moved_by() const { return moved_by_; }

  Backlog backlog() const { return backlog_; }

  // Returns for how long it has had a backlog without moving, on any server.
  base::nanoseconds waited() const { return seen_ - waiting_since_.value_or(seen_); }

  // Returns the longest wait on one server that has ended with a move.
  base::nanoseconds longest_wait() const { return longest_wait_; }

  base::Time seen() const { return seen_; }

 private:
  base::nanoseconds waited_here() const;

  std::optional<std::string> process_;
  base::Time first_seen_{};
  base::Time process_since_{};
  base::Time seen_{};
  std::string moved_on_;
  base::Time moved_after_{};
  base::Time moved_by_{};
  int moves_ = 0;
  std::uint64_t completed_ = 0;
  Backlog backlog_ = Backlog::none;
  std::optional<base::Time> waiting_since_;
  base::nanoseconds longest_wait_{};
  bool began_with_backlog_ = false;
  bool is_assumed_active_ = false;
};

// A consumer, a stream that copies others, or the subscriptions to a subject.
struct Work {
  enum class Type { pull_consumer, push_consumer, mqtt_session, copy, subscription };

  Type type = Type::pull_consumer;
  std::string key = {};      // unique; the key in RaftGroups unless it is a subscription
  std::string path = {};     // "APP/ORDERS/WORKER", or "APP/orders.new" for a subscription
  std::string account = {};  // RaftGroupView::account_id()
  std::string subject = {};  // to which its clients subscribe, if that is known
  std::string leader = {};   // empty for a subscription
  Progress progress = {};
  bool has_exited = false;  // a client disconnected as the requests ended, e.g. a cron job
};

}  // namespace cluster
