// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"
#include "actions/common/best_effort.h"
#include "actions/jetstream/for_each_group.h"
#include "cluster/io/stream_access.h"
#include "cluster/leader_moves.h"
#include "gates/jetstream_context.h"

#include <functional>
#include <map>
#include <set>
#include <string>

// Helpers that wait for replicas and move leaders of individual streams and consumers. Raft groups
// are identified by their keys in cluster::RaftGroups.
namespace actions {

// Polls until every JetStream server has reported its state, so that no stream is missing.
base::Result<cluster::Snapshot> poll_all_streams(Context& context);

// Returns whether the group has been deleted, in which case a failed request can be ignored. A
// group that was recreated under the same name after `group` was sampled also counts as deleted.
bool is_deleted(Context& context, const cluster::RaftGroupView& group);

// Retries `attempt` until it succeeds, reporting its errors as progress. Returns the last error
// after `timeout`, or ErrorCode::canceled if the run is stopped.
base::Result<void> retry(Context& context,
                         base::nanoseconds timeout,
                         const std::function<base::Result<void>()>& attempt);

// The monitoring data and connections for one round of retry_for_groups().
struct Round {
  const gates::JetStreamContext& jetstream;
  cluster::StreamAccess& access;
};

using GroupAttempt = std::function<base::Result<void>(const Round&, const cluster::RaftGroupView&)>;

struct GroupActivity {
  std::string name;  // for progress reports
  Concurrency concurrency = Concurrency::requests;
};

// Retries `attempt` for each group in `keys` until the call succeeds or returns ErrorCode::invalid,
// or the group is deleted. Each round processes the groups concurrently, with fresh data and new
// connections. If no group completes within `timeout`, all remaining groups are
// reported as failed.
//
// In this function and those below, per-group errors are returned in Failures. The call itself
// fails only with ErrorCode::canceled.
base::Result<Failures> retry_for_groups(Context& context,
                                        const GroupActivity& activity,
                                        const GroupKeys& keys,
                                        base::nanoseconds timeout,
                                        const GroupAttempt& attempt);

// Waits until the given groups, and the durable consumers of the given streams, have a leader and
// exactly the configured number of replicas, all current. Ignores deleted groups. A consumer
// failure is reported under its stream. `timeout` counts only time without progress.
base::Result<Failures> wait_for_replicas(Context& context,
                                         const GroupKeys& keys,
                                         base::nanoseconds timeout);

// Transfers leadership of each group to the given node, stepping down only while all replicas are
// current. Before 2.11, this can take several elections. Ignores groups with no replica on the
// target node. A group fails if Disruptions refuses its election, or if no transfer completes within
// `timeout`.
// Does not wait for the replicas of peers that the current step removes.
base::Result<Failures> transfer_leaders(Context& context,
                                        const std::map<std::string, std::string>& node_by_key,
                                        base::nanoseconds timeout = std::chrono::seconds(30));

// Waits until each of the given mirrors and sourcing streams is receiving messages from its origin
// again, unless it was already stalled when the run started. Forces up to three leader elections
// for a stalled stream.
//
// Such a stream stalls if a message arrives while the stream is being scaled up, because the leader
// does not change and so never resubscribes. Source: nats-server server/stream.go,
// processAllSourceMsgs; seen with 2.10.29 and 2.15.1. With 2.10.29, a later election can also cause
// a stall.
base::Result<Failures> restart_stalled_sources(Context& context, const GroupKeys& keys);

// Returns the mirrors and sourcing streams that appear stalled, for restart_stalled_sources() to restart. A
// stream qualifies if it has no direct publishers and has had no contact with its origin stream for
// several seconds, although the origin has a leader. Its internal consumer was probably lost when a
// server stopped, which NATS takes 10 to 20 s to notice. No I/O.
GroupKeys find_stalled_sourcing_streams(const cluster::Baseline& before,
                                        const cluster::Snapshot& now);

// Resends acks that only the consumer leader has, so that the next leader does not redeliver those
// messages. Applies to the consumers in `keys` and to all consumers of the streams in `keys`.
//
// When a consumer is scaled up, it sends its state to the new replicas and starts replicating acks
// slightly later. Acks in that window are confirmed but never replicated. Seen with 2.10.29 and
// 2.12.15. Work queue and interest streams are skipped, because an ack removes their message
// permanently.
base::Result<Failures> replicate_acknowledgments(Context& context, const GroupKeys& keys);

// Asks the leader of each stream and consumer in `moves` to step down, without retrying or waiting
// for the elections. Streams go first and idle consumers last. Each group must have a leader in
// `groups`. Skips groups that natsctl cannot access, or whose election Disruptions refuses.
// Returns the number of accepted requests, or an error if a request times out.
base::Result<std::size_t> request_step_downs(const Context& context,
                                             const cluster::RaftGroups& groups,
                                             const cluster::LeaderMoves& moves);

}  // namespace actions
