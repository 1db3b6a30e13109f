// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/raft_groups.h"
#include "findings/acceptances.h"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

// Decides whether the replicas of a stream are equal, from the last two samples of each server. The
// checks, `status`, the gates and every step that copies or drops a replica ask it. Raft does not know:
// a replica that has lost a block of its store counts as current, and can be elected. Pure.
//
// Servers are asked at different times, and each removes messages at a time of its own. So two replicas
// whose counters differ may be equal, and the judge looks for evidence in both directions.
//
// A replica lacks messages of another one
// - if it has removed more sequences than one that is at least as far in the log, and neither expiry
//   nor acknowledgments explain that. Removals only grow, so this also shows under load.
// - if both are idle at the same last sequence, and their counters differ.
// - if it has stopped before the other one's end, although its leader calls it current.
// - if the same message has different sequences on them.
//
// It has the messages of another one if its range has no gap and covers that of the other, or if their
// counters agree in both samples. All else is unknown. tests/unit/cluster/judge_truth_test.cc compares these
// answers with the truth on real servers, and docs/repair.md lists what remains unknown.
//
// Equal counters do not prove equal content. actions/common/replica_readings.h reads the sequences.
// Source: nats-server issue 7549; observed on 2.10.27, 2.12.15 and 2.15.1.
namespace cluster {

// Ordered from the best to the worst.
enum class Verdict { equal, unknown, different };

struct Damage {
  // By node: how many messages of another replica it lacks. Under load, that is a lower bound.
  std::map<std::string, std::uint64_t> lacking;
  // The nodes whose replica lacks none. If these are a minority, they may have too many messages.
  std::vector<std::string> fullest;
  // The nodes whose replica ends early. As the leader, it would assign sequences a second time.
  std::set<std::string> truncated = {};
  // Replicas have the same message at different sequences, which never passes.
  bool is_shifted = false;

  bool is_majority_full() const { return fullest.size() > lacking.size(); }

  std::string describe() const;  // "Its replica on n3 lacks 130 messages."
};

struct Judgment {
  std::map<std::string, Verdict> replicas =
      {};                             // by node: whether it has all messages of the others
  std::optional<Damage> damage = {};  // if one of them is different
  // By node: a difference that the server may still clear, or that only one sample shows. It makes the
  // verdict unknown, and a gate waits until it has passed. "keeps messages that n2 has removed"
  std::map<std::string, std::string> unsettled = {};

  Verdict verdict() const;  // the worst one; equal for a single replica
};

// What a run knows in addition. It explains further differences of work queues and interest streams.
struct RunKnowledge {
  const findings::Acceptances* accepted = nullptr;
  const Baseline* before = nullptr;
};

// `groups` are those of `now`, and `stream` is one of them. A damage may pass within moments, for
// example if a purge has reached only one replica. damage.h waits for that.
Judgment judge(const Snapshot& now,
               const RaftGroups& groups,
               const RaftGroupView& stream,
               const RunKnowledge& run = {});

// Returns whether messages that a replica has removed may be on another one for good, or return with it.
bool may_keep_removed_messages(const RaftGroups& groups,
                               const RaftGroupView& stream,
                               const RunKnowledge& run);

// Returns whether a server can have removed a message of that time because of its age. `clock` is the
// server's own time, by which it expires messages.
bool may_have_expired(const nats::StreamSettings& stream,
                      base::WallTime message,
                      base::WallTime clock);

// The same for all messages from the time `oldest` that a server lacks before its own first message. In
// a stream that has reached its max_age, the oldest one is always about to expire.
bool may_have_expired_all(const nats::StreamSettings& stream,
                          base::WallTime oldest,
                          base::WallTime own_first,
                          base::WallTime clock);

}  // namespace cluster
