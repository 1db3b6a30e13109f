// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/outages.h"
#include "cluster/raft_groups.h"
#include "findings/finding.h"

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

// Detects streams and durable consumers that have stalled since a natsctl step (invariant I32).
//
// A stream is making progress while its last sequence grows, and a consumer while it delivers
// messages. Applications also pause on their own, so inactivity counts as a stall only if all of
// the following hold:
// - It has lasted for kMinStall, and began during a step or within seconds after one.
// - Traffic was steady: the inactivity has lasted ten times the mean interval between advances. For
//   a leaderless group, any earlier traffic is enough.
// - A consumer is expected to deliver: it is not paused, its clients are not busy with earlier
//   messages, and messages are pending. In an interest stream, messages retained only by another
//   replica also count.
//
// A stall is reported, and may cause natsctl to move a consumer leader back. It never fails a step,
// because an application may simply have exited at that moment (invariant I23).
namespace cluster {

extern const findings::Kind kMessagesSkipped;  // subject: one of consumers_in_doubt()

// How long a stream or consumer must be inactive before it counts as stalled. This allows up to
// nine seconds for an election, and a few more for the client to retry its request.
inline constexpr base::nanoseconds kMinStall = std::chrono::seconds(15);

struct Stall {
  enum class Cause {
    no_leader,
    no_requests,    // messages are pending, but no client is requesting them
    no_deliveries,  // clients are waiting, but the consumer delivers nothing
    no_messages,    // the stream gets no new messages; its publishers may have exited
  };

  std::string key;   // key in RaftGroups
  std::string what;  // e.g. "consumer APP/EV/W has not delivered any messages for 16s"
  std::string step;  // ID of the step during which the stall began
  Cause cause = Cause::no_deliveries;
  // The leader before the stall. Set only if a leader change may have caused the stall.
  std::string previous_leader = {};
  // True if another replica of the interest stream holds messages that are missing on the
  // consumer's server.
  bool may_skip_messages = false;
};

// Delivery delays of active consumers from any cause, such as an election, a lost pull request or a
// lost ack. Consumers are identified by RaftGroupView::path().
struct ConsumerDelays {
  std::vector<std::string> stalled = {};  // consumers that are still delayed
  base::nanoseconds longest{};            // longest delay that began during a step
  std::string longest_of = {};
};

// Tracks the progress of streams and durable consumers across snapshots, and reports those that
// stall during or shortly after a step. Thread-safe.
class FlowWatch {
 public:
  // These functions mark the start and end of a step that can disrupt message flow, so that stalls
  // can be attributed to that step.
  void begin_step(const std::string& id);
  void end_step(base::Time time);

  // Takes note of the streams with one replica, which no server reports while theirs is down.
  void remember_streams(const Baseline& before);

  // Processes a snapshot; call it after every poll. Returns a message for each stall that began or
  // ended.
  std::vector<std::string> observe(const Snapshot& now, base::Time time);

  // Returns the stalls found by the last observe() call, omitting consumers of leaderless streams.
  std::vector<Stall> stalls() const;

  ConsumerDelays consumer_delays() const;

  Outages outages() const;

  // Returns the paths of the consumers that may have skipped messages during a stall, because their
  // server lacked messages that another replica of the interest stream held.
  std::set<std::string> consumers_in_doubt() const;

 private:
  struct Flow {
    std::string name;
    std::uint64_t counter = 0;
    std::string leader = {};          // most recently observed leader
    std::string flowing_leader = {};  // last leader under which the counter advanced
    int advances = 0;
    base::Time first_advance{};
    base::Time last_advance{};
    base::Time seen{};                     // time of the newest sample
    std::optional<std::string> step = {};  // step during which progress stopped; empty if none

    std::optional<base::Time> backlog_since = {};  // pending messages, but no deliveries
    std::optional<base::Time> leaderless_since = {};
    std::optional<base::Time> first_leaderless = {};  // the first sample that shows it
    base::WallTime last_delivery{};
    bool has_no_requests = false;  // no pending pull requests and no unacked messages
    bool has_exited = false;       // a client disconnected as deliveries ended, e.g. a cron job
    bool is_reported = false;      // by any server, in the latest snapshot
    base::nanoseconds longest_break{};  // longest gap after which the client resumed pulling

    // Returns whether enough time has passed after `since` for the counter to advance `count` times
    // at its usual rate.
    bool has_missed(int count, base::Time since) const;
    bool is_steady() const;
    base::nanoseconds delay() const;  // age of the backlog; zero if within the usual range
  };

  // The latest sample in which a server passed its health check.
  struct HealthySample {
    std::string server_id;
    base::Time taken{};
    bool is_indispensable = false;  // a group has no quorum without the server
    bool leads_stream = false;
    base::nanoseconds unobserved{};  // up to then
    bool has_been_silent = false;    // since then
    bool has_been_offline = false;   // likewise
  };

  void update_unobserved(const Snapshot& now, base::Time time);
  bool has_missing_stream(const std::string& node) const;
  void update_outages(const Snapshot& now);
  void update(Flow& flow, const RaftGroupView& group) const;
  void note_silence(Flow& flow, base::Time time) const;
  void update_delays(const Snapshot& now);
  std::optional<Stall> find_stall(const std::string& key, const RaftGroups& groups) const;

  mutable std::mutex mutex_;
  std::string step_;
  std::optional<base::Time> step_ended_;
  std::shared_ptr<const RaftGroups> groups_;
  std::map<std::string, Flow> flows_;  // by Raft group key
  std::vector<Stall> stalls_;
  std::set<std::string> in_doubt_;
  ConsumerDelays delays_;
  std::set<std::string> indispensable_;                // nodes, according to groups_
  std::set<std::string> leaders_;                      // of streams, likewise
  std::map<std::string, std::string> hosts_before_;    // of the streams with one replica, by key
  std::map<std::string, HealthySample> last_healthy_;  // by node
  Outages outages_;
  std::optional<base::Time> last_response_;  // from any server
  base::nanoseconds silence_{};              // since then
};

}  // namespace cluster
