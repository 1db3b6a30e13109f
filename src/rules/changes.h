// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nats/version.h"

#include <string_view>

// The changes of nats-server on which natsctl's own behavior depends. No other source file names a
// release to compare with. What operators must know about releases is in rules.yaml.
//
// Files, functions and numbers of pull requests are those of nats-server.
namespace rules {

// The first release that has a change. Every later one has it, too.
struct Change {
  int major = 0;
  int minor = 0;
  int patch = 0;

  bool is_in(const nats::Version& release) const {
    return release >= nats::Version{major, minor, patch};
  }

  // Both return false for a text that is no version, such as that of a silent server.
  bool is_in(std::string_view release) const {
    const auto version = nats::Version::parse(release);
    return version && is_in(*version);
  }

  bool is_missing_in(std::string_view release) const {
    const auto version = nats::Version::parse(release);
    return version && !is_in(*version);
  }
};

// ---- Clients

// $SYS.REQ.SERVER.ID.KICK disconnects a single client. Source: server/events.go, kickClient.
inline constexpr Change kKickRequest{2, 10, 0};

// A server whose only account is the system account no longer admits everybody to the global one if it has
// users there. Source: server/server.go, authBlockDefined; CVE-2023-47090.
inline constexpr Change kClosesGlobalAccount{2, 10, 2};

// ---- Elections

// A vote carries the term of its election. Earlier servers send the previous term.
// Source: server/raft.go, processVoteRequest.
inline constexpr Change kVotesWithTerm{2, 10, 10};
// A candidate ignores votes with another term, so it cannot win with those of servers without
// kVotesWithTerm. Source: server/raft.go, runAsCandidate.
inline constexpr Change kIgnoresOldVotes{2, 10, 12};
// A step-down request can name the next leader.
// Source: server/jetstream_api.go, getStepDownPreferredPlacement.
inline constexpr Change kPreferredLeader{2, 11, 0};

// A server may start without the ability to send Raft responses. The second change corrects that.
// Source: server/sendq.go, internalLoop.
inline constexpr Change kMayLoseRaftResponses{2, 10, 23};
inline constexpr Change kKeepsRaftResponses{2, 11, 0};

// ---- Replicas

// The leader of a consumer that is scaled up begins to replicate. Earlier, the next leader continues
// where it was scaled. Source: server/consumer.go, setLeader.
inline constexpr Change kScaledConsumerReplicates{2, 9, 16};
// A consumer confirms an acknowledgment when it is replicated. Earlier it does so at once, and an
// election can lose the last ones. Source: server/consumer.go, processAck.
inline constexpr Change kAcknowledgmentIsReplicated{2, 10, 16};
// A restarted replica of a consumer in memory catches up. Source: seen with 2.9.10 and 2.10.27.
inline constexpr Change kMemoryConsumerCatchesUp{2, 10, 0};
// The snapshot of a stream is binary, which earlier servers cannot read.
// Source: server/events.go, BinaryStreamSnapshot.
inline constexpr Change kBinaryStreamSnapshots{2, 10, 0};
// The leader of a work queue or interest stream orders its replicas to remove acknowledged messages.
// Earlier, each replica does that by itself. Source: server/stream.go, ackMsg.
inline constexpr Change kLeaderOrdersRemovals{2, 11, 0};
// A leader decides a compare-and-set write before it replicates it. From the second change on it does so
// for every write, and its replicas no longer check what is in the Raft log.
// Source: server/jetstream_cluster.go, processClusteredInboundMsg; server/stream.go, canConsistencyCheck.
inline constexpr Change kLeaderDecidesCompareAndSet{2, 11, 0};
inline constexpr Change kLeaderDecidesEveryWrite{2, 12, 0};
// A server writes a snapshot of the meta group when a stream is updated. Without it, a crash in the next
// two minutes makes the server apply the earlier replica count first. Two series dropped that snapshot one
// release before they began to apply only the final count.
// Source: server/jetstream_cluster.go, applyMetaEntries and applyMetaSnapshot; seen with 2.9.10 and 2.10.27.
inline constexpr Change kSnapshotAfterUpdate{2, 10, 8};
inline constexpr Change kNoSnapshotAfterUpdate211{2, 11, 10};
inline constexpr Change kRecoversFinalCount211{2, 11, 11};
inline constexpr Change kNoSnapshotAfterUpdate212{2, 12, 1};
inline constexpr Change kRecoversFinalCount212{2, 12, 2};
// Snapshots of the meta group are written in the background, and omit the consumers of a stream that
// was updated. The second change corrects that. Source: PR 7939.
inline constexpr Change kAsyncMetaSnapshots{2, 12, 5};
inline constexpr Change kSnapshotsKeepConsumers{2, 12, 6};
// Delete ranges in a Raft log are understood, and from the second change on written by default.
// Source: PR 8045, PR 8520.
inline constexpr Change kReadsDeleteRanges{2, 14, 0};
inline constexpr Change kWritesDeleteRanges{2, 15, 0};
// Scaling by a desired state is understood, and from the second change on used.
// Source: ADR-62; NATS documentation, upgrade to 2.15.
inline constexpr Change kReadsDesiredState{2, 14, 7};
inline constexpr Change kScalesByDesiredState{2, 15, 0};

// ---- The store

// Streams are recovered even if they reserve more than the limit.
// Source: server/stream.go, checkAllLimits.
inline constexpr Change kRecoversBeyondLimit{2, 12, 5};
// A restart keeps the messages that have reached max_deliver, except in interest streams of a cluster.
// Earlier it keeps them only in the work queues of a standalone server.
// Source: server/stream.go, ackMsg; PR 7845; seen with 2.9.25 to 2.15.1.
inline constexpr Change kKeepsDeadLetters{2, 12, 5};
// The default storage limit counts the space that JetStream itself uses as free.
// Source: server/jetstream.go, dynJetStreamConfig; PR 8503.
inline constexpr Change kOwnStorageIsFree{2, 14, 6};
// A stream in memory can be backed up. Source: seen with 2.10.27 and 2.15.1.
inline constexpr Change kMemorySnapshots{2, 15, 0};
// A shutdown takes time for each consumer. Source: seen with 2.15.1.
inline constexpr Change kSlowShutdown{2, 15, 0};

}  // namespace rules
