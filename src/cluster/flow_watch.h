// SPDX-License-Identifier: Apache-2.0
#pragma once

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

// Notices that a stream or durable consumer has stopped since a step of natsctl (I32).
//
// A stream flows while its last sequence grows, and a consumer while it delivers. Applications pause by
// themselves, so silence is a stall only if all of this holds:
// - It has lasted for kMinStall, and began during a step or within seconds of its end.
// - The flow was steady: the silence is ten times as long as the mean time between two advances. A group
//   without a leader needs only to have flowed.
// - A consumer has a reason to deliver. It is not paused, its clients are not busy with what they have, and
//   messages are pending. In an interest stream, those that only another replica keeps count, too.
//
// A stall is reported, and may move the leader of a consumer back. It fails no step, since an application
// may have ended just then (I23).
namespace cluster {

extern const findings::Kind kMessagesSkipped;  // subject: one of consumers_in_doubt()

// An election takes up to nine seconds, and a client then needs a few more to repeat its request.
inline constexpr base::nanoseconds kMinStall = std::chrono::seconds(15);

struct Stall {
  enum class Cause {
    no_leader,
    no_requests,    // messages wait, and no client asks for them
    no_deliveries,  // clients of a consumer wait, and get nothing
    no_messages,    // a stream stores none; its publishers may have ended
  };

  std::string key;  // in RaftGroups
  std::string
      what;  // "consumer APP > EV > W has delivered nothing for 16s, although its clients wait"
  std::string step;  // the ID of the step with which it began
  Cause cause = Cause::no_deliveries;
  // The node that led it while it flowed, if another one leads now and that may be the cause.
  std::string previous_leader = {};
  // Another replica of its interest stream keeps messages that its own server lacks.
  bool may_skip_messages = false;
  std::string flowing_leader = {};  // the last one under which it advanced
};

// How long the messages of active consumers have waited, whatever the cause: an election, a lost pull request or a lost
// acknowledgment. Consumers are given as RaftGroupView::path().
struct ConsumerDelays {
  std::vector<std::string> stalled = {};  // they still wait
  base::nanoseconds longest{};            // of those that began with a step
  std::string longest_of = {};
};

// Thread-safe.
class FlowWatch {
 public:
  // Call these for each step that can disturb a flow.
  void begin_step(const std::string& id);
  void end_step(base::Time time);

  // Call it with every sample. Returns a sentence for each stall that has begun or ended.
  std::vector<std::string> observe(const Snapshot& now, base::Time time);

  // Returns those of the last observation. It omits the consumers of a stream without a leader.
  std::vector<Stall> stalls() const;

  ConsumerDelays consumer_delays() const;

  // Returns the consumers that have had a stall with `may_skip_messages`, as RaftGroupView::path().
  std::set<std::string> consumers_in_doubt() const;

 private:
  struct Flow {
    std::string name;
    std::uint64_t counter = 0;
    std::string leader = {};          // the last one that was seen
    std::string flowing_leader = {};  // the last one under which the counter advanced
    int advances = 0;
    base::Time first_advance{};
    base::Time last_advance{};
    base::Time seen{};                     // the time of its newest sample
    std::optional<std::string> step = {};  // of the first sample without an advance; empty: none

    std::optional<base::Time> backlog_since = {};  // without a delivery
    std::optional<base::Time> leaderless_since = {};
    base::WallTime last_delivery{};
    bool is_unasked = false;  // it has neither a pull request nor an unacknowledged message
    bool has_exited =
        false;  // a client has closed its connection just as the deliveries ended, as a cron job does
    base::nanoseconds longest_break{};  // after which its client has asked again

    // Returns whether it would usually have advanced so often since then.
    bool has_missed(int count, base::Time since) const;
    bool is_steady() const;
    base::nanoseconds delay() const;  // of its backlog; zero if that is usual
  };

  void update(Flow& flow, const RaftGroupView& group) const;
  void note_silence(Flow& flow, base::Time time) const;
  void update_delays(const Snapshot& now);
  std::optional<Stall> find_stall(const std::string& key, const RaftGroups& groups) const;

  mutable std::mutex mutex_;
  std::string step_;
  std::optional<base::Time> step_ended_;
  RaftGroupCache cache_;
  std::shared_ptr<const RaftGroups> groups_;
  std::map<std::string, Flow> flows_;  // by key
  std::vector<Stall> stalls_;
  std::set<std::string> in_doubt_;
  ConsumerDelays delays_;
};

}  // namespace cluster
