// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "base/json.h"

#include <cstdint>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <utility>
#include <vector>

// Records which numbered messages were sent, confirmed and received, and evaluates loss and gaps.
// Performs no I/O: the probe and the tests report events to it.
namespace probe {

// Delivery statistics for all traffic probe subscribers of one kind.
struct ReceptionStats {
  int subscribers = 0;
  std::int64_t received = 0;        // messages, counted once per subscriber
  std::int64_t lost = 0;            // confirmed to the publisher but not received by a subscriber
  std::int64_t duplicated = 0;      // received again over the same connection
  base::nanoseconds longest_gap{};  // longest time without a message at one subscriber
  int gap_subscriber = 0;           // 1-based index of the subscriber with that gap; 0 if none
  base::nanoseconds gap_start{};    // start of the gap, relative to the first message sent
  base::nanoseconds slowest{};      // maximum latency from the first send to the arrival

  bool operator==(const ReceptionStats&) const = default;
};

struct ProbeResult {
  std::int64_t sent = 0;       // number of messages sent, without resends
  std::int64_t confirmed = 0;  // number of messages confirmed by a server
  std::int64_t resent = 0;     // number of resends after a missing confirmation
  // Statistics for the handover subscribers, which connect to the next server before leaving the
  // old one and should therefore never lose a message.
  ReceptionStats handover = {};
  ReceptionStats plain = {};  // subscribers with library defaults, like ordinary clients
  std::vector<std::int64_t> lost_numbers = {};  // first 100 messages lost by handover subscribers

  std::int64_t unconfirmed() const { return sent - confirmed; }

  // Merges the result of another probe into this one. The other probe's subscribers are numbered
  // after the existing ones.
  ProbeResult& operator+=(const ProbeResult& other);

  base::Json to_json() const;
  static ProbeResult from_json(const base::Json& json);
  bool operator==(const ProbeResult&) const = default;
};

// The longest time that any subscriber waited between consecutive messages, by subscriber kind.
struct Gaps {
  base::milliseconds handover{};
  base::milliseconds plain{};
};

// Records when each traffic probe message was sent, confirmed and received, and computes message
// loss and delivery gaps. Thread-safe.
class MessageLedger {
 public:
  enum class Kind { handover, plain };

  // How long a confirmed message may be in flight before it counts as lost while the probe is
  // running.
  static constexpr base::nanoseconds kArrivalTimeout = std::chrono::seconds(5);

  // Registers a subscriber that is expected to receive all later messages, and returns its ID.
  int add_subscriber(Kind kind);
  std::int64_t next_number(base::Time now);  // starts at 0
  void resent(std::int64_t count);
  void confirmed(std::int64_t number, base::Time now);
  void received(int subscriber, int connection, std::int64_t number, base::Time now);

  // Records that a subscriber received the test message `greeting`, which shows that the
  // subscription has propagated to the publisher's server. Propagation takes a moment, so test
  // messages that do not arrive are not counted as lost.
  void greeted(int subscriber, const std::string& greeting);
  // Returns whether every subscriber of the given kind has received the test message `greeting`.
  bool is_greeted_by_all(const std::string& greeting, Kind kind) const;

  // Records a period in which the probe may have been cut off from the servers. Messages sent
  // during it do not count as lost, and gaps that overlap it are ignored. `from` must not decrease
  // between calls. Returns false if this only extends the previous outage.
  bool add_outage(base::Time from, base::Time until);

  // Returns the statistics so far. If `final` is true, messages still in flight count as lost.
  ProbeResult result(base::Time now, bool final) const;

  // Returns the longest delivery gap that has ended since the previous call, for each kind of
  // subscriber.
  Gaps take_gaps();

  // Returns whether every subscriber has received all confirmed messages.
  bool complete() const;

 private:
  struct SentMessage {
    base::Time sent = {};
    base::Time confirmed = {};
    bool is_confirmed = false;
  };

  struct Subscriber {
    Kind kind;
    std::int64_t from = 0;       // first message number that it should receive
    std::vector<bool> has = {};  // whether received, by message number
    std::map<int, std::vector<bool>> by_connection = {};  // by connection and number
    std::int64_t received = 0;
    std::int64_t duplicated = 0;
    base::Time last = {};
    base::nanoseconds longest_gap{};
    base::Time gap_start{};
    base::nanoseconds slowest{};
  };

  bool overlaps_outage(base::Time from, base::Time until) const;

  mutable std::mutex mutex_;
  std::vector<std::pair<base::Time, base::Time>> outages_;
  std::vector<SentMessage> sent_messages_;
  std::vector<Subscriber> subscribers_;
  std::map<std::string, std::set<int>> greetings_;  // subscribers that received each greeting
  Gaps recent_gaps_;
  std::int64_t resent_ = 0;
  std::int64_t confirmed_ = 0;
};

}  // namespace probe
