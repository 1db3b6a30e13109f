// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/outage_meter.h"
#include "cluster/pull_state.h"
#include "cluster/raft_groups.h"
#include "cluster/work_meter.h"
#include "findings/finding.h"

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

// Follows the streams and consumers of a cluster during a run. It reports lost pull requests
// (pull_state.h), the work that canary analysis compares (work_meter.h), and the streams and durable
// consumers that have stalled since a natsctl step (invariant I32).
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
// A stall is reported, and may cause natsctl to move a consumer leader back. Only canary analysis
// stops a run, because an application may simply have exited at that moment (invariant I23).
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

// No I/O. Thread-safe.
class FlowTracker {
 public:
  // These functions mark the start and end of a step that can disrupt message flow, so that stalls
  // can be attributed to that step.
  void begin_step(const std::string& id);
  void end_step(base::Time time);

  // Takes note of the streams with one replica, which no server reports while theirs is down.
  void remember_streams(const Baseline& before);

  // For a resumed run, which has no samples of what flowed earlier. See WorkMeter::remember().
  // `stuck` has the paths of the work that has paused the run.
  void remember_work(const Baseline& before, std::set<std::string> stuck);

  // For a resumed run; see OutageMeter::continue_outages(). If the earlier process `was_killed`, its
  // step may have paused the consumers that have a backlog in the first snapshot.
  void continue_measuring(const Outages& earlier, base::nanoseconds gap, bool was_killed);

  // Processes a snapshot; call it after every poll.
  void observe(const Snapshot& now, base::Time time);

  // Returns a message for each stall that has begun or ended since the last call.
  std::vector<std::string> take_news();

  // Returns the stalls found by the last observe() call, omitting consumers of leaderless streams.
  std::vector<Stall> stalls() const;

  ConsumerDelays consumer_delays() const;

  Outages outages() const;

  // Returns the paths of the consumers that may have skipped messages during a stall, because their
  // server lacked messages that another replica of the interest stream held.
  std::set<std::string> consumers_in_doubt() const;

  // Returns whether any pull consumer has recently been delivering messages.
  bool has_active_pulls(base::Time time) const;

  // Returns whether an active pull consumer changed leaders in the last few seconds and has not
  // received a pull request since.
  bool is_unsettled(base::Time time) const;

  std::vector<LostPull> lost_pulls() const;

  // Returns the paths of the consumers that are stalled by a lost pull request (PullState::is_stalled()).
  std::vector<std::string> stalled_consumers() const;

  // Returns the consumers, mirrors and sources whose work has flowed, and that have a leader.
  std::vector<Work> work() const;

 private:
  struct Flow {
    std::optional<PullState> pull = {};  // once a client has asked for messages
    WorkMeter work = {};
    std::string name = {};  // empty unless its stalls are reported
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
    bool has_leader = false;       // likewise
    base::nanoseconds longest_break{};  // longest gap after which the client resumed pulling
    base::nanoseconds first_backlog{};  // its age when the first advance was seen

    // Returns whether enough time has passed after `since` for the counter to advance `count` times
    // at its usual rate.
    bool has_missed(int count, base::Time since) const;
    bool is_steady() const;
    base::nanoseconds delay() const;  // age of the backlog; zero if within the usual range
  };

  void observe_group(const RaftGroupView& group);
  void observe_unreported(const Snapshot& now, base::Time time);
  void update_stalls();
  void update(Flow& flow, const RaftGroupView& group) const;
  void note_silence(Flow& flow, base::Time time) const;
  void update_delays(const Snapshot& now);
  std::optional<Stall> find_stall(const std::string& key, const RaftGroups& groups) const;

  mutable std::mutex mutex_;
  std::string step_;
  std::optional<base::Time> step_ended_;
  std::shared_ptr<const RaftGroups> groups_;
  std::map<std::string, Flow> flows_;  // by stable_consumer_key()
  std::vector<Stall> stalls_;
  std::set<std::string> in_doubt_;
  ConsumerDelays delays_;
  std::vector<std::string> news_;
  OutageMeter outages_;
  bool follows_kill_ = false;
  std::map<std::string, std::uint64_t> floors_before_;  // of a resumed run, by key
  std::set<std::string> stuck_before_;                  // likewise, by path
};

}  // namespace cluster
