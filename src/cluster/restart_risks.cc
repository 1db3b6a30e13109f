// SPDX-License-Identifier: Apache-2.0
#include "cluster/restart_risks.h"

#include "rules/changes.h"

#include <algorithm>

namespace cluster {

namespace {

// Returns the number of replicas whose votes a server with the plan's release ignores.
std::ptrdiff_t count_old_voters(const plan::Plan& plan,
                                const RaftGroupView& group,
                                const Snapshot& now) {
  if (rules::kIgnoresOldVotes.is_missing_in(plan.release.version)) return 0;
  return std::ranges::count_if(group.replicas, [&](const GroupReplica& replica) {
    const auto& varz = now.nodes.at(replica.node).varz;
    return varz && rules::kVotesWithTerm.is_missing_in(varz->version);
  });
}

}  // namespace

const findings::Kind kSingleServer(
    {.id = "single-server",
     .severity = findings::Severity::risk,
     .why = "Its clients are offline while it restarts.",
     .explanation = "A rolling upgrade moves the clients of a server to the other servers of its "
                    "cluster. This server has none, and no temporary node can join it. natsctl "
                    "keeps the interruption short, but messages without JetStream are lost."});

const findings::Kind kJetStreamApiOffline(
    {.id = "jetstream-api-offline",
     .severity = findings::Severity::risk,
     .why = "No stream or consumer can be created or changed while one of them restarts.",
     .explanation = "The JetStream API needs a leader of the meta group, and so more than half of "
                    "its servers. A group of two has no leader without one of them. Accepting this "
                    "does not let natsctl stop a server of a larger group that has lost others."});

const findings::Kind kStreamOffline(
    {.id = "stream-offline",
     .severity = findings::Severity::risk,
     .why = "It accepts and delivers no messages while a server with a replica restarts.",
     .explanation = "A stream or consumer needs three replicas to keep its quorum without one "
                    "server. natsctl adds replicas for the duration of a run where it can, also if "
                    "you accept this risk. It names only what it cannot keep online. If adding "
                    "replicas fails, it takes them back and pauses with this risk. No stored "
                    "message is lost, but publishers get errors and have to retry."});

const findings::Kind kStreamLost(
    {.id = "stream-lost",
     .severity = findings::Severity::risk,
     .why = "A restart erases the messages of such a stream, and the progress of such a consumer.",
     .explanation = "The only replica of this stream or consumer is in the memory of one server. A "
                    "consumer that has lost its acknowledgments delivers all messages again. "
                    "natsctl adds replicas for the duration of a run where it can, also if you "
                    "accept this risk. The gates still watch all that is on disk or replicated.",
     .source = "seen with 2.9.10, 2.10.27 and 2.15.1"});

const findings::Kind kStoreLost(
    {.id = "store-lost",
     .severity = findings::Severity::risk,
     .why = "The server starts without this stream, so its messages are lost.",
     .explanation = "A container or Pod that is recreated keeps only the files on its volumes. "
                    "Streams with replicas on other servers are restored from them. This one has "
                    "none, and would be empty or gone while all health checks succeed.\n\n"
                    "A server outside a cluster accepts an update to several replicas, but does "
                    "not load such a stream at its next start."});

const findings::Kind kStreamUnhealthy(
    {.id = "stream-unhealthy",
     .severity = findings::Severity::risk,
     .why = "A restart can take away the replicas that still work.",
     .explanation =
         "This stream or consumer has no leader, lacks a replica, or makes /healthz of "
         "a server fail. That may pass within a minute, so check again first. If you "
         "accept it as broken, the gates no longer wait for its replicas or protect its "
         "quorum, and natsctl neither backs it up nor keeps it online. A run still stops "
         "if its replicas differ, or if it loses data."});

const findings::Kind kDeletedMessages(
    {.id = "deleted-messages",
     .severity = findings::Severity::risk,
     .why = "natsctl cannot tell a deletion by an application from a loss.",
     .explanation = "policy.jetstream.verify_content has found that messages of this stream "
                    "disappeared during the run, and no limit explains it. Accept this if your "
                    "applications delete or purge messages."});

const findings::Kind kStreamDamaged(
    {.id = "stream-damaged",
     .severity = findings::Severity::risk,
     .why = "Stored messages or acknowledgments may be wrong or lost.",
     .explanation =
         "The replicas of a stream differ, its sequence or the acknowledgments of a consumer went "
         "backwards, deleted messages reappeared, or a stream exceeded its limit.\n\n"
         "The servers do not notice that replicas differ, and readers miss messages while a "
         "damaged one leads. `natsctl repair` rebuilds it from a good one. Do not simply scale the "
         "stream to one replica and back: that keeps the leader's replica, which may be the "
         "damaged one.\n\n"
         "If you accept this risk, natsctl no longer compares the content of this stream or "
         "consumer. It keeps the leadership away from a damaged replica as far as it can."});

const findings::Kind kAcknowledgedMessages(
    {.id = "acknowledged-messages",
     .severity = findings::Severity::risk,
     .why = "Upgraded replicas keep acknowledged messages while the leader is older than 2.11.",
     .explanation =
         "Before 2.11, each replica of a work queue or interest stream removes an acknowledged "
         "message by itself. Since then it waits for an order of its leader, which an older leader "
         "does not send. natsctl therefore makes the first upgraded server the leader, which needs "
         "a user in the account of the stream. Servers before 2.10.10 cannot elect it.\n\n"
         "A replica removes such messages later if it leads the stream while the leader of each "
         "consumer changes: `nats stream cluster step-down`, then `nats consumer cluster "
         "step-down`.",
     .source = "nats-server server/stream.go, ackMsg; seen with 2.10.27 and 2.15.1"});

const findings::Kind* restart_risk(const RaftGroupView& group) {
  if (group.may_be_recreated()) return nullptr;
  const auto& stream = group.replicas.front().stream->config;
  const bool is_consumer = !group.consumer.empty();
  const bool has_replicas_of_stream =
      is_consumer && group.expected_replicas() == stream.num_replicas;
  if (group.storage() == Storage::one_memory) {
    const bool is_lost_with_stream = has_replicas_of_stream && stream.storage == "memory";
    return is_lost_with_stream ? nullptr : &kStreamLost;
  }
  // An ephemeral consumer continues where it was once its server is back (observed on 2.10.27).
  if (group.expected_replicas() > 2 || has_replicas_of_stream || group.is_ephemeral())
    return nullptr;
  return &kStreamOffline;
}

std::string restart_risk_subject(const RaftGroupView& group) {
  return group.is_ephemeral() ? group.account + "/" + group.stream + "/*" : group.path();
}

bool needs_upgraded_leader(const plan::Plan& plan,
                           const RaftGroupView& group,
                           const Snapshot& now) {
  const auto is_old = [&](const GroupReplica& replica) {
    const auto& varz = now.nodes.at(replica.node).varz;
    return varz && !rules::kLeaderOrdersRemovals.is_in(varz->version);
  };
  const auto& stream = *group.replicas.front().stream;
  return group.consumer.empty() && stream.config.retention != "limits" &&
         group.expected_replicas() > 1 && !stream.consumer_detail.empty() &&
         (rules::kLeaderOrdersRemovals.is_in(plan.release.version) ||
          !std::ranges::all_of(group.replicas, is_old)) &&
         std::ranges::any_of(group.replicas, is_old) && !is_known_unhealthy(plan, group);
}

bool has_only_old_voters(const plan::Plan& plan, const RaftGroupView& group, const Snapshot& now) {
  return count_old_voters(plan, group, now) == std::ssize(group.replicas);
}

bool has_old_majority(const plan::Plan& plan, const RaftGroupView& group, const Snapshot& now) {
  return 2 * count_old_voters(plan, group, now) >= group.expected_replicas();
}

findings::Finding queue_with_old_leader(const RaftGroupView& stream,
                                        const std::string& obstacle,
                                        std::string remedy) {
  return kAcknowledgedMessages.at(
      stream.path(), "Its leader cannot be moved: " + obstacle + ".", std::move(remedy));
}

bool is_loss_expected(const plan::Plan& plan, const std::string& path, Storage storage) {
  const auto& accepted = plan.policy.accept;
  return (storage == Storage::one_memory && accepted.covers(kStreamLost.id, path)) ||
         (storage == Storage::one_disk && accepted.covers(kStoreLost.id, path));
}

bool is_known_unhealthy(const plan::Plan& plan, const RaftGroupView& group) {
  return plan.policy.accept.covers(kStreamUnhealthy.id, group.path());
}

}  // namespace cluster
