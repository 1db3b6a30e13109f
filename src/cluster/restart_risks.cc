// SPDX-License-Identifier: Apache-2.0
#include "cluster/restart_risks.h"

#include "rules/behavior.h"

#include <algorithm>

namespace cluster {

namespace {

// Returns the number of replicas whose votes a server with the plan's release ignores.
std::ptrdiff_t count_old_voters(const plan::Plan& plan,
                                const RaftGroupView& group,
                                const Snapshot& now) {
  if (rules::Behavior("ignores-old-votes").is_missing_in(plan.release.version)) return 0;
  return std::ranges::count_if(group.replicas, [&](const GroupReplica& replica) {
    const auto& varz = now.nodes.at(replica.node).varz;
    return varz && rules::Behavior("votes-with-term").is_missing_in(varz->version);
  });
}

}  // namespace

const findings::Kind kSingleServer(
    {.id = "single-server",
     .severity = findings::Severity::risk,
     .why = "Clients are offline while the server restarts.",
     .explanation =
         "A rolling upgrade moves each server's clients to other servers in the cluster. This "
         "server has no peers, and a temporary node cannot join it. natsctl keeps the outage "
         "short, but core NATS messages are lost during that time."});

const findings::Kind kJetStreamApiOffline(
    {.id = "jetstream-api-offline",
     .severity = findings::Severity::risk,
     .why = "Streams and consumers cannot be created or changed while a server restarts.",
     .explanation =
         "The JetStream API needs a meta leader, which requires a majority of the meta group. A "
         "two-server group loses quorum when either server is down. Accepting this risk does not "
         "allow natsctl to stop a server in a larger group that has already lost other members."});

const findings::Kind kStreamOffline(
    {.id = "stream-offline",
     .severity = findings::Severity::risk,
     .why = "Publishing and delivery stop while a server that hosts a replica restarts.",
     .explanation =
         "A stream or consumer needs three replicas to keep quorum while one server is down. If "
         "the outage may last more than about five seconds, "
         "natsctl adds replicas during the run, even if you accept this risk. It "
         "reports only the streams and consumers that it cannot keep online. It does not add them "
         "on {scaling-can-lose-data}, where "
         "it reports those whose server needs that long to recover its store. If adding "
         "replicas fails, natsctl reverts the change and pauses with this risk. No stored messages "
         "are lost, but publishers get errors and have to retry."});

const findings::Kind kMemoryOnlyData(
    {.id = "memory-only-data",
     .severity = findings::Severity::risk,
     .why = "A restart erases the stream's messages or the consumer's progress.",
     .explanation = "This stream or consumer has a single replica, which is stored in memory. A "
                    "consumer that loses its acks redelivers all messages. Where possible, natsctl "
                    "adds replicas during the run, even if you accept this risk. The "
                    "health gates still protect all data that is on disk or replicated.",
     .source = "seen with 2.9.10, 2.10.27 and 2.15.1"});

const findings::Kind kStoreNotPersistent(
    {.id = "store-not-persistent",
     .severity = findings::Severity::risk,
     .why = "The server will restart without this stream, so its messages will be lost.",
     .explanation =
         "When a container or Pod is recreated, only the files on its volumes survive. Replicated "
         "streams are restored from other servers. This stream has no other replica, so it would "
         "be empty or missing even though all health checks pass.\n\nA standalone server can also "
         "lose a stream: it lets you raise the stream's replica count above one, but then fails to "
         "load the stream at the next startup."});

const findings::Kind kStreamUnhealthy(
    {.id = "stream-unhealthy",
     .severity = findings::Severity::risk,
     .why = "A restart can take down the remaining healthy replicas.",
     .explanation = "This stream or consumer has no leader, is missing a replica, or causes a "
                    "server's /healthz check to fail. The problem may clear within a minute, so "
                    "check again first. If you accept this risk, the health gates no longer wait "
                    "for its replicas or protect its quorum, and natsctl does not back it up or "
                    "keep it online. The run still stops if the replicas differ or data is lost.",
     .turns_off_check = true});

const findings::Kind kMessagesMissing(
    {.id = "messages-missing",
     .severity = findings::Severity::risk,
     .why = "natsctl cannot tell whether the messages were deleted by an application or lost.",
     .explanation = "policy.jetstream.verify_content found that messages disappeared from this "
                    "stream during the run, and no stream limit explains why. Accept this risk if "
                    "your applications delete or purge messages."});

const findings::Kind kStreamDamaged(
    {.id = "stream-damaged",
     .severity = findings::Severity::risk,
     .why = "Stored messages or acknowledgments may be wrong or lost.",
     .explanation =
         "A stream's replicas differ, a stream sequence or a consumer's acks went backwards, "
         "deleted messages reappeared, or a stream exceeded its limit.\n\nThe servers do not "
         "detect differences between replicas, and consumers miss messages while a damaged replica "
         "is the leader. `natsctl repair` rebuilds the damaged replica from a good one. Do not "
         "simply scale the stream down to R1 and then up again: that keeps the leader's replica, "
         "which may be the damaged one.\n\nIf you accept this risk, natsctl no longer compares the "
         "content of this stream or consumer, but still tries to keep damaged replicas from "
         "becoming the leader.",
     .turns_off_check = true});

const findings::Kind kAckedMessagesRetained(
    {.id = "acked-messages-retained",
     .severity = findings::Severity::risk,
     .why = "Upgraded replicas keep acknowledged messages while the leader is older than 2.11.",
     .explanation =
         "Before 2.11, each replica of a work queue or interest stream removes acknowledged "
         "messages on its own. Since 2.11, replicas wait for an instruction from the leader, which "
         "an older leader never sends. natsctl therefore moves the leader to the first upgraded "
         "server, which requires a user in the stream's account. Servers older than 2.10.10 cannot "
         "elect an upgraded server.\n\nTo remove the leftover messages later, make the affected "
         "replica the stream leader and then change the leader of each consumer: run `nats stream "
         "cluster step-down`, then `nats consumer cluster step-down`.",
     .source = "nats-server server/stream.go, ackMsg; seen with 2.10.27 and 2.15.1"});

const findings::Kind* restart_risk(const RaftGroupView& group) {
  if (group.may_be_recreated()) return nullptr;
  const auto& stream = group.replicas.front().stream->config;
  const bool is_consumer = !group.consumer.empty();
  const bool has_replicas_of_stream =
      is_consumer && group.expected_replicas() == stream.num_replicas;
  if (group.storage() == Storage::one_memory) {
    const bool is_lost_with_stream = has_replicas_of_stream && stream.storage == "memory";
    return is_lost_with_stream ? nullptr : &kMemoryOnlyData;
  }
  // An ephemeral consumer resumes where it left off once its server has restarted (observed on
  // 2.10.27).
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
    return varz && !rules::Behavior("leader-orders-removals").is_in(varz->version);
  };
  const auto& stream = *group.replicas.front().stream;
  return group.consumer.empty() && stream.config.retention != "limits" &&
         group.expected_replicas() > 1 && !stream.consumer_detail.empty() &&
         (rules::Behavior("leader-orders-removals").is_in(plan.release.version) ||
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
  return kAckedMessagesRetained.at(
      stream.path(), "The stream leader cannot be moved: " + obstacle + ".", std::move(remedy));
}

bool is_loss_expected(const plan::Plan& plan, const std::string& path, Storage storage) {
  const auto& accepted = plan.policy.accept;
  return (storage == Storage::one_memory && accepted.covers(kMemoryOnlyData.id, path)) ||
         (storage == Storage::one_disk && accepted.covers(kStoreNotPersistent.id, path));
}

bool is_known_unhealthy(const plan::Plan& plan, const RaftGroupView& group) {
  return plan.policy.accept.covers(kStreamUnhealthy.id, group.path());
}

}  // namespace cluster
