// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/raft_groups.h"
#include "findings/finding.h"
#include "gates/evaluation.h"

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

// Data and helpers shared by the JetStream conditions.
//
// A Raft group is evaluated by its leader's view only, since followers do not know the state of
// their peers (see nats/jetstream.h). A peer is healthy if the leader reports it as current and not
// offline, and its last contact is within kMaxPeerSilence; a dead peer stays "current" for about
// ten seconds. A lagging peer is healthy too if its own server has everything that the leader had
// at the previous poll: under load, every replica is a few messages behind.
namespace gates {

// The longest time that a leader may go without hearing from a healthy peer. Leaders send a
// heartbeat every second; gaps of up to 1.6 s were observed on idle groups.
// Source: nats-server server/raft.go, hbInterval.
inline constexpr base::nanoseconds kMaxPeerSilence = std::chrono::seconds(3);

struct JetStreamContext {
  std::vector<std::string> members;  // responding servers that have or had JetStream
  // The names of the clustered servers in each JetStream domain. Each domain has one meta group.
  std::map<std::string, std::vector<std::string>> domains;
  // Nodes that cannot be evaluated, with the reason.
  std::map<std::string, std::string> unavailable;
  // Nodes whose JetStream is disabled, with the reason.
  std::map<std::string, std::string> disabled;
  cluster::Snapshot samples;  // samples of the servers that respond
  std::shared_ptr<const cluster::RaftGroups> groups;
  std::shared_ptr<const cluster::RaftGroups> before;  // at the previous poll

  bool is_unavailable(const std::string& node) const { return unavailable.contains(node); }
};

// Collects the JetStream state of every server that should be running. Skips the node named by
// `without` if its server is stopped.
JetStreamContext make_jetstream_context(const GateContext& context,
                                        const std::string& without = {});

// A callback that evaluates one JetStream health condition and adds the results. If the callback
// adds none, check_jetstream() reports the condition as met, with the text `expected`. The callback
// is skipped if a node has no usable data (the result is `unknown`) or if no server uses JetStream
// (the condition is met).
using JetStreamEvaluator = std::function<void(ConditionResults&, const JetStreamContext&)>;
std::vector<ConditionResult> check_jetstream(ConditionResults results,
                                             const JetStreamContext& jetstream,
                                             const std::string& expected,
                                             const JetStreamEvaluator& evaluate);

// The state of a JetStream meta group as reported by its leader. `view` is nullptr unless exactly
// one server in the plan claims to be the leader.
struct MetaView {
  std::string leader;
  const nats::MetaCluster* view = nullptr;
  const nats::MetaCluster* before = nullptr;  // at the previous poll, if it was the leader then

  explicit operator bool() const { return view != nullptr; }
};

MetaView meta_view(const GateContext& context,
                   const JetStreamContext& jetstream,
                   const std::vector<std::string>& members);

// Returns why the leader considers a peer unhealthy, e.g. "no contact with leader D for 4.2s".
// Empty if the peer is healthy. Contact from before the peer's last restart does not count, because
// the leader's /jsz sample can be older than a quick restart. `leader` must be in `jetstream.samples`.
std::string peer_problem(const JetStreamContext& jetstream,
                         const nats::RaftPeer& peer,
                         const std::string& leader);

// Returns why a replica of a stream or consumer is unhealthy, or an empty string if it is healthy.
// A replica that the leader reports as lagging still counts as healthy if it has reached the
// leader's position from an earlier poll.
std::string replica_problem(const JetStreamContext& jetstream,
                            const std::string& key,
                            const cluster::RaftGroupView& group,
                            const nats::RaftPeer& peer);

// Returns the position that `replica` should have reached: the leader's state from the last poll
// before the replica was sampled. Returns nullopt if there is no such poll or the leader has
// changed since.
std::optional<cluster::GroupReplica> leader_state_before(const JetStreamContext& jetstream,
                                                         const std::string& key,
                                                         const cluster::GroupReplica& replica);

// Returns whether it is normal for this stream or consumer to lack a leader or replica, because an
// application has just created it, is deleting it, or will recreate it anyway.
bool may_be_incomplete(const JetStreamContext& jetstream, const std::string& key);

// Returns the JetStream state recorded at the start of the run, or nullptr if there is none.
const cluster::JetStreamBaseline* find_first_baseline(const GateContext& context);

// Returns the JetStream state recorded before changing the server that the current step acts on,
// falling back to the state at the start of the run. Returns nullptr if neither was recorded.
const cluster::JetStreamBaseline* find_jetstream_baseline(const GateContext& context);

// An unmet condition that the operator can override by accepting a risk.
struct RiskyState {
  // Whether a problem can clear on its own. `transient`: it may clear at any time. `lasting`: it is
  // unlikely to clear after the first few seconds (ConditionResult::is_lasting). `permanent`: it
  // never will (ConditionResult::is_damage).
  enum class Persistence { transient, lasting, permanent };

  std::string node;
  std::string actual;
  std::string expected;
  Persistence persistence = Persistence::lasting;
  std::string hint = {};
};

// Limits how many failures a condition reports. Adds the first few to `results`, and on destruction
// summarizes the rest as "and N more".
class LimitedResults {
 public:
  explicit LimitedResults(ConditionResults& results) : results_(results) {}

  ~LimitedResults();
  LimitedResults(const LimitedResults&) = delete;
  LimitedResults& operator=(const LimitedResults&) = delete;

  void add(const std::string& node,
           const std::string& actual,
           const std::string& expected,
           const std::string& hint = {});
  void add(const RiskyState& state, const findings::Kind& risk, const std::string& subject);

 private:
  void add(ConditionResult result);

  ConditionResults& results_;
  std::size_t count_ = 0;
  ConditionResult rest_;  // summary of the omitted results
};

}  // namespace gates
