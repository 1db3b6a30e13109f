// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/raft_groups.h"

#include <cstdint>
#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

// Notices within a second that a consumer has lost the pull request of its client, and measures the pauses
// of all readers. FlowWatch reports other stalls, which take longer to tell from a pause.
//
// Only the leader of a consumer has its pull requests. A new leader tells the clients so, but only if it knows
// of their requests, which a new replica and a restarted server do not. nats.js ignores that notice. The client
// then waits until it misses two heartbeats, which takes 30 s by default. Seen with 2.10.29 to 2.15.1.
//
// A pull request is lost if all of this holds:
// - The client was asking when the leader, its process or the number of replicas changed.
// - No request has come since, although messages are pending.
// - The client is not busy: it has acknowledged its messages. A few may lack that if they were in flight
//   at that moment, unless the client is known to have long jobs.
// - That has lasted twice as long as any break that the client has taken by itself, as one does that polls.
namespace cluster {

// What is known about the number of a consumer's deliveries, from the samples of its leaders.
class Deliveries {
 public:
  static constexpr base::nanoseconds kWindow = std::chrono::seconds(30);  // before the last one

  void add(std::uint64_t count, const JetStreamSample& sample);

  // Return bounds of the total at that time; nothing if no sample is old or new enough.
  std::optional<std::uint64_t> at_least(base::Time time) const;
  std::optional<std::uint64_t> at_most(base::Time time) const;

  // A consumer in memory forgets its count with its server. These note that, and return how many
  // deliveries after that time may be missing from the totals for this reason.
  void note_restart();
  std::uint64_t unobserved_since(base::Time time) const;

  std::uint64_t in_window() const;
  double per_second() const;

 private:
  struct Level {
    std::uint64_t total = 0;
    base::Time reached_by;
    base::Time kept_until;
    std::uint64_t unobserved = 0;  // after it
  };

  std::deque<Level> levels_;
};

struct LostPull {
  std::string consumer;  // RaftGroupView::path()
  std::string account;   // RaftGroupView::account_id()
  base::Time since;      // of the first sample that has shown it
  Deliveries deliveries;
  // Of the account's other consumers that have delivered nothing since then, as one does whose stream
  // is filled by the stalled client.
  std::vector<Deliveries> bystanders = {};
};

struct ReaderPause {
  std::string consumer = {};  // RaftGroupView::path(); empty: there was no pause
  base::nanoseconds duration{};
};

// Returns whether this is an ordered consumer of nats.go, whose client creates the next one as soon as it is
// deleted. That of nats.js waits for missed heartbeats then. Source: nats.go 1.54, jetstream/ordered.go.
bool is_recreated_at_once(const RaftGroupView& group);

// Returns the key of the group without the serial number by which ordered consumers of one client differ.
std::string reader_key(const RaftGroupView& group);

// Thread-safe.
class ReaderWatch {
 public:
  // A client that is told of a new leader has repeated its request by then.
  static constexpr base::nanoseconds kTimeToAsk = std::chrono::seconds(1);
  static constexpr std::uint64_t kMinDeliveries = 4;  // of a consumer that is in use

  void observe(const Snapshot& now, base::Time time);

  // Returns whether a pull consumer is in use.
  bool has_active_pulls(base::Time time) const;

  // Returns whether one of them has changed its leader within seconds, and has not been asked since.
  bool is_unsettled(base::Time time) const;

  std::vector<LostPull> lost_pulls() const;

  // Returns the consumers among them that are beyond doubt: they have no unacknowledged message.
  std::vector<std::string> stalled_consumers() const;

  // Returns the longest time for which messages have waited after such a change, including a pause that lasts.
  ReaderPause longest_pause() const;

 private:
  struct Reader {
    std::string path;
    std::string account;
    std::string name;  // of the consumer
    std::string term;  // differs after each change; empty: it has no leader
    std::uint64_t sequence = 0;
    Deliveries deliveries;
    base::Time seen{};
    base::Time advanced{};
    bool pulls = false;
    bool is_asked = false;
    bool has_long_jobs = false;
    bool may_lack_acknowledgments = false;  // of the messages in flight at the change
    std::uint64_t unacknowledged = 0;
    base::nanoseconds longest_break{};
    std::optional<base::Time> changed;        // since a request was last seen
    std::optional<base::Time> unasked_since;  // while messages were pending
    std::optional<base::Time> waiting_since;  // of the messages
    bool is_pause_ours = false;

    bool is_active(base::Time time) const;
    bool is_busy() const;
    bool has_lost_request() const;
    void note_unasked(bool is_unasked);
  };

  void update(Reader& reader, const RaftGroupView& group, const GroupReplica& leader);
  static void note_change(Reader& reader, const std::string& term, base::Time time);
  static void note_absence(Reader& reader, base::Time time);
  static std::uint64_t count_deliveries(Reader& reader,
                                        const RaftGroupView& group,
                                        const GroupReplica& leader);
  void note_pause(const Reader& reader);

  mutable std::mutex mutex_;
  RaftGroupCache cache_;
  std::shared_ptr<const RaftGroups> groups_;
  std::map<std::string, Reader> readers_;  // by reader_key()
  ReaderPause longest_;
};

}  // namespace cluster
