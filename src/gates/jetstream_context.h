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
  std::vector<std::string> members;  // responding JetStream servers, even if now disabled
  // Clustered members by JetStream domain; each domain has one meta group.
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

// Collects the JetStream state of all expected nodes. Skips the node named by `without` if its
// server is stopped.
JetStreamContext make_jetstream_context(const GateContext& context,
                                        const std::string& without = {});

// Evaluates a JetStream condition. Nodes without usable data yield `unknown`. Without JetStream the
// condition is met, and the result says so. Otherwise `evaluate` adds its results; if it adds none,
// the condition is met, with the text `expected`.
using JetStreamEvaluator = std::function<void(ConditionResults&, const JetStreamContext&)>;
std::vector<ConditionResult> check_jetstream(ConditionResults results,
                                             const JetStreamContext& jetstream,
                                             const std::string& expected,
                                             const JetStreamEvaluator& evaluate);

// The leader's view of a domain's meta group; nullptr if no server of the plan leads it, or if
// several servers claim to.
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
// Empty if the peer is healthy.
std::string peer_problem(const nats::RaftPeer& peer, const std::string& leader);

// Like peer_problem(), for a peer of a stream or consumer; also checks the peer's own data.
std::string replica_problem(const JetStreamContext& jetstream,
                            const std::string& key,
                            const cluster::RaftGroupView& group,
                            const nats::RaftPeer& peer);

// Returns the leader's state from the last poll that completed before `replica` was sampled, or
// nullopt if that server was not the leader at the time.
std::optional<cluster::GroupReplica> leader_state_before(const JetStreamContext& jetstream,
                                                         const std::string& key,
                                                         const cluster::GroupReplica& replica);

// Returns whether a missing leader or replica is normal for this group, because an application has
// just created it, is deleting it, or will recreate it anyway.
bool may_be_incomplete(const JetStreamContext& jetstream, const std::string& key);

// Returns the JetStream baseline taken at the start of the run, or nullptr if there is none.
const cluster::JetStreamBaseline* find_first_baseline(const GateContext& context);

// Returns the JetStream baseline of the step's node, or else of the cluster; nullptr if there is
// none.
const cluster::JetStreamBaseline* find_jetstream_baseline(const GateContext& context);

// An unmet condition that the operator can override by accepting a risk.
struct RiskyState {
  // Whether waiting can fix the problem: possibly, only within a few seconds
  // (ConditionResult::is_lasting), or never (ConditionResult::is_damage).
  enum class Outlook { may_pass, lasting, permanent };

  std::string node;
  std::string actual;
  std::string expected;
  Outlook outlook = Outlook::lasting;
  std::string hint = {};
};

// Forwards the first few unmet results, and on destruction summarizes the rest as "and N more".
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
