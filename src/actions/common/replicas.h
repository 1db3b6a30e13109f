// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"
#include "actions/common/help.h"
#include "cluster/io/stream_access.h"
#include "cluster/leader_moves.h"
#include "gates/jetstream_context.h"

#include <functional>
#include <map>
#include <set>
#include <string>

// Waits for the replicas and leaders of single streams and consumers. Groups are identified by their
// keys in cluster::RaftGroups.
namespace actions {

// Polls until every JetStream server has reported its state, so that no stream is missing.
base::Result<cluster::Snapshot> poll_all_streams(Context& context);

// Returns whether no server has the group anymore, which excuses a request that has failed.
// A group of the same name that was created after the sample of `group` is another one.
bool is_deleted(Context& context, const cluster::RaftGroupView& group);

// Repeats `attempt` until it succeeds, and reports its errors as progress. Returns the last error
// after `timeout`; ErrorCode::canceled if the run is stopped.
base::Result<void> retry(Context& context,
                         base::nanoseconds timeout,
                         const std::function<base::Result<void>()>& attempt);

// The data and the connections of one round of retry_for_groups().
struct Round {
  const gates::JetStreamContext& jetstream;
  cluster::StreamAccess& access;
};

using GroupAttempt = std::function<base::Result<void>(const Round&, const cluster::RaftGroupView&)>;

// Repeats `attempt` for each of these groups until it succeeds, fails with ErrorCode::invalid, or the
// group is deleted. Works in rounds, each with current data, new connections and for_each_group(). The
// remaining groups have failed if none has been completed for `patience`.
//
// Here and below, the only error is ErrorCode::canceled.
base::Result<Failures> retry_for_groups(Context& context,
                                        const std::string& activity,
                                        const GroupKeys& keys,
                                        base::nanoseconds patience,
                                        const GroupAttempt& attempt);

// Waits until these groups, and the durable consumers of these streams, have a leader and exactly
// their configured replicas, all of them current. Ignores groups that were deleted. A stream fails
// with its consumers.
base::Result<Failures> wait_for_replicas(Context& context,
                                         const GroupKeys& keys,
                                         base::nanoseconds timeout);

// Transfers the leadership of each group to a node, at moments when all its replicas are current.
// Before 2.11 that takes several elections. Ignores groups without a replica on their node. A group
// fails after 30 elections, if they have left it without a leader for 10 s, or if no group has arrived
// for `patience`. It also fails if its replica there may be damaged (damaged_leaders.h).
base::Result<Failures> transfer_leaders(Context& context,
                                        const std::map<std::string, std::string>& node_by_key,
                                        base::nanoseconds patience = std::chrono::seconds(30));

// Waits until the mirrors and sources of these streams hear from their origins again, if they did at
// the start of the run. Gives a stream another leader if they do not, up to three times.
//
// A stream stops receiving if a message arrives while it is scaled up. Its leader stays the same, and
// so never subscribes again. Source: nats-server server/stream.go, processAllSourceMsgs; seen with
// 2.10.29 and 2.15.1. With 2.10.29, a later election can stall it, too.
base::Result<Failures> ensure_flow(Context& context, const GroupKeys& keys);

// Returns the streams for which that is worth an election: they have no publishers of their own, and
// have heard nothing for seconds from an origin that has a leader. Their consumer there has probably
// ended with its server, which they notice after 10 to 20 s. Pure.
GroupKeys find_silent_copies(const cluster::Baseline& before, const cluster::Snapshot& now);

// Gives the replicas of these consumers, and of those of these streams, the acknowledgments that only
// their leader has. The next leader would deliver those messages again.
//
// A consumer that is scaled up sends its state to the new replicas, and replicates acknowledgments from a
// moment later on. Those in between are confirmed and never replicated. Seen with 2.10.29 and 2.12.15.
// Work queues and interest streams are left out: an acknowledgment removes their message for good.
base::Result<Failures> replicate_acknowledgments(Context& context, const GroupKeys& keys);

// Requests each of the step-downs once, those of streams first, and does not wait for the elections.
// Skips the groups to which natsctl has no access, and damaged ones. Returns the number of accepted
// requests; an error if one gets no response.
base::Result<std::size_t> request_step_downs(const Context& context,
                                             const cluster::RaftGroups& groups,
                                             const cluster::LeaderMoves& moves);

}  // namespace actions
