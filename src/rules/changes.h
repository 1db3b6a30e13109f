// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nats/version.h"

#include <string_view>

// Version thresholds for the nats-server changes that affect natsctl's own behavior. No other
// source file hard-codes a version comparison. Operator-facing version information belongs in
// rules.yaml.
//
// File names, functions and PR numbers below refer to the nats-server repository.
namespace rules {

// A nats-server behavior change, identified by the first version that includes it.
struct Change {
  int major = 0;
  int minor = 0;
  int patch = 0;

  bool is_in(const nats::Version& release) const {
    return release >= nats::Version{major, minor, patch};
  }

  // is_in() returns whether version `release` includes this change, and is_missing_in() whether it
  // predates the change. Both return false if `release` is not a valid version, for example because
  // the server did not respond.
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

// From this version on, a $SYS.REQ.SERVER.ID.KICK request can disconnect a single client.
// Source: server/events.go, kickClient.
inline constexpr Change kKickRequest{2, 10, 0};

// From this version on, anonymous clients are rejected if the global account has users. Older
// servers admit them when the system account is the only account in the config.
// Source: server/server.go, authBlockDefined; CVE-2023-47090.
inline constexpr Change kClosesGlobalAccount{2, 10, 2};

// From this version on, a server logs JetStream API requests with unknown fields.
// Source: server/jetstream_api.go, unmarshalRequest.
inline constexpr Change kLogsInvalidRequests{2, 11, 0};
// From this version on, it also rejects them by default. Source: PR 7049.
inline constexpr Change kStrictRequests{2, 12, 0};

// ---- Routes

// From this version on, a server dials a configured route again even if it first connected to that
// peer under a discovered address. From 2.10 until then, it gives up at the next disconnect.
// Source: server/route.go, routeStillValid; PR 8454, PR 8527; seen with 2.10.27, 2.12.15 and 2.14.5.
inline constexpr Change kRedialsDiscoveredRoute{2, 14, 6};

// ---- Elections

// From this version on, Raft votes carry the current election term. Older servers send the previous
// term.
// Source: server/raft.go, processVoteRequest.
inline constexpr Change kVotesWithTerm{2, 10, 10};
// From this version on, a Raft candidate ignores votes from a different term. This includes votes
// from servers older than 2.10.10, which send the previous term.
// Source: server/raft.go, runAsCandidate.
inline constexpr Change kIgnoresOldVotes{2, 10, 12};
// From this version on, a leader step-down request can specify the preferred new leader.
// Source: server/jetstream_api.go, getStepDownPreferredPlacement.
inline constexpr Change kPreferredLeader{2, 11, 0};

// The versions that introduced and fixed a bug that can leave a newly started server unable to send
// Raft responses. Source: server/sendq.go, internalLoop.
inline constexpr Change kMayLoseRaftResponses{2, 10, 23};
inline constexpr Change kKeepsRaftResponses{2, 11, 0};

// ---- Replicas

// From this version on, a consumer leader starts replicating its state as soon as the consumer is
// scaled up. In older versions, the next leader change resets the consumer to its state at the time
// of scaling.
// Source: server/consumer.go, setLeader.
inline constexpr Change kScaledConsumerReplicates{2, 9, 16};
// A consumer confirms an ack only after replicating it. Older versions confirm immediately, so an
// election can lose the most recent acks. Source: server/consumer.go, processAck.
inline constexpr Change kAcknowledgmentIsReplicated{2, 10, 16};
// From this version on, a replica of an in-memory consumer catches up with its leader after a
// restart. Source: seen with 2.9.10 and 2.10.27.
inline constexpr Change kMemoryConsumerCatchesUp{2, 10, 0};
// From this version on, stream snapshots use a binary format that older servers cannot read.
// Source: server/events.go, BinaryStreamSnapshot.
inline constexpr Change kBinaryStreamSnapshots{2, 10, 0};
// The leader of a work queue or interest stream replicates the removal of acked messages. In older
// versions, each replica removes them independently. Source: server/stream.go, ackMsg.
inline constexpr Change kLeaderOrdersRemovals{2, 11, 0};
// From 2.11, a stream leader validates compare-and-set writes before replicating them. From 2.12,
// it validates every write, and replicas apply the Raft log without rechecking.
// Source: server/jetstream_cluster.go, processClusteredInboundMsg; server/stream.go,
// canConsistencyCheck.
inline constexpr Change kLeaderDecidesCompareAndSet{2, 11, 0};
inline constexpr Change kLeaderDecidesEveryWrite{2, 12, 0};
// In some versions, a server that crashes within two minutes of a stream being scaled reapplies the
// old replica count during recovery. 2.10.8 prevented this by taking a meta group snapshot after
// every stream update. 2.11.10 and 2.12.1 removed that snapshot, which reintroduced the bug.
// 2.11.11 and 2.12.2 fixed it in part, by applying the recovered changes together.
// Source: server/jetstream_cluster.go, applyMetaEntries and applyMetaSnapshot; seen with 2.9.10 and
// 2.10.27.
inline constexpr Change kSnapshotAfterUpdate{2, 10, 8};
inline constexpr Change kNoSnapshotAfterUpdate211{2, 11, 10};
inline constexpr Change kRecoversFinalCount211{2, 11, 11};
inline constexpr Change kSnapshotAfterUpdate212{2, 12, 0};
inline constexpr Change kNoSnapshotAfterUpdate212{2, 12, 1};
inline constexpr Change kRecoversFinalCount212{2, 12, 2};
// These versions still take no snapshot after an update, and can start with the previous replica
// count until they hear from the meta leader. A former R1 replica then acks publishes on its own.
// Unlike 2.11.10 and 2.12.1, they report their snapshots, so natsctl can confirm one.
// Source: server/jetstream_cluster.go, monitorCluster; server/monitor.go, MetaSnapshotStats; seen
// with 2.11.17, 2.12.15 and 2.14.5. Commit 49e37dbe6 fixes it, and no 2.14 version has it.
inline constexpr Change kReplaysOldCount211{2, 11, 11};
inline constexpr Change kReplaysOldCount212{2, 12, 2};
inline constexpr Change kStartsWithCurrentCount{2, 15, 0};
// In these versions, /healthz deletes and recreates a replica whose Raft node is not the assigned
// one. That is briefly true while an R1 consumer gets more replicas, so a request at that moment
// erases the consumer's acks.
// Source: server/jetstream_cluster.go, isConsumerHealthy; commits 7e3f3f490 and f419a94a4; seen
// with 2.10.29.
inline constexpr Change kHealthCheckResetsReplicas{2, 9, 17};
inline constexpr Change kHealthCheckOnlyReports{2, 11, 5};
// From 2.12.5, meta group snapshots are written in the background. A bug in that version omits the
// consumers of updated streams from the snapshots; 2.12.6 fixes it. Source: PR 7939.
inline constexpr Change kAsyncMetaSnapshots{2, 12, 5};
inline constexpr Change kSnapshotsKeepConsumers{2, 12, 6};
// Servers can read delete-range entries in a Raft log from 2.14, and write them by default from
// 2.15. Source: PR 8045, PR 8520.
inline constexpr Change kReadsDeleteRanges{2, 14, 0};
inline constexpr Change kWritesDeleteRanges{2, 15, 0};
// From 2.15, servers move and scale streams with the "desired state" protocol. Servers from 2.14.7
// understand that protocol but do not initiate it.
// Source: ADR-62; NATS documentation, upgrade to 2.15.
inline constexpr Change kReadsDesiredState{2, 14, 7};
inline constexpr Change kScalesByDesiredState{2, 15, 0};

// ---- The store

// From this version on, a server starts from an index of a stream's blocks. It misses a block file
// only when it reads from it, and then lists the block's messages as `lost`.
// Source: server/filestore.go, recoverFullState; seen with 2.10.27 and 2.10.29.
inline constexpr Change kStreamIndex{2, 10, 0};
// From this version on, it looks for each block at startup. Seen with 2.11.17, 2.14.5 and 2.15.1.
inline constexpr Change kChecksBlocksAtStart{2, 11, 7};
// From this version on, a server loads its streams at startup even if their max_bytes reservations
// exceed its storage limit. Source: server/stream.go, checkAllLimits.
inline constexpr Change kRecoversBeyondLimit{2, 12, 5};
// Messages that have reached max_deliver survive a restart, except in clustered interest streams.
// In older versions, they survive only in work queues on a standalone server.
// Source: server/stream.go, ackMsg; PR 7845; seen with 2.9.25 to 2.15.1.
inline constexpr Change kKeepsDeadLetters{2, 12, 5};
// From this version on, a server that starts moves an R1 consumer that is ahead of its stream to the
// stream's end. Source: PR 7692.
inline constexpr Change kResetsConsumerAhead{2, 14, 0};
// In older versions, the other servers count the storage of a removed peer toward each account's
// limit until they restart. Source: nats-server issue 8563; seen with 2.14.5.
inline constexpr Change kForgetsRemovedUsage{2, 14, 7};
// From this version on, the default storage limit is based on the free disk space plus the space
// that JetStream already uses.
// Source: server/jetstream.go, dynJetStreamConfig; PR 8503.
inline constexpr Change kOwnStorageIsFree{2, 14, 6};
// From this version on, memory streams can be backed up. Source: seen with 2.10.27 and 2.15.1.
inline constexpr Change kMemorySnapshots{2, 15, 0};
// From this version on, a server takes longer to shut down the more consumers it has.
// Source: seen with 2.15.1.
inline constexpr Change kSlowShutdown{2, 15, 0};

}  // namespace rules
