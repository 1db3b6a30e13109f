// SPDX-License-Identifier: Apache-2.0
#include "checks/jetstream_checks.h"
#include "checks/stream_plan.h"
#include "cluster/replication.h"
#include "cluster/restart_risks.h"
#include "playbook/forecast.h"

#include <algorithm>
#include <optional>

namespace checks {

const findings::Kind kStreamCopied(
    {.id = "stream-copied",
     .severity = findings::Severity::note,
     .why = "The copy takes time, bandwidth and space on other servers.",
     .explanation =
         "An upgrade gives three replicas to streams and consumers that have fewer, so that they "
         "stay online. It restores their number at its end. policy.jetstream.keep_online selects "
         "them.\n\nA replacement moves the streams of the server that leaves. A repair rebuilds "
         "the other replicas of a stream from a good one."});

namespace {

const findings::Kind kReplicasNotRestored(
    {.id = "replicas-not-restored",
     .severity = findings::Severity::error,
     .why = "Streams would keep three replicas after the run.",
     .explanation = "A playbook with the step add-replicas also needs the step restore-replicas, "
                    "after its steps for each node."});

const findings::Kind kDuplicateWindowReset(
    {.id = "duplicate-window-reset",
     .severity = findings::Severity::risk,
     .why = "A finished job is accepted again if a publisher repeats it.",
     .explanation =
         "At its start, a server rebuilds the duplicate window from the stored messages. A work "
         "queue or interest stream has removed the acknowledged ones, so their IDs are forgotten. "
         "natsctl reports windows of more than ten minutes, since a short one only covers retries.",
     .source = "https://github.com/nats-io/nats-server/issues/3272"});

bool forgets_message_ids(const cluster::GroupReplica& replica) {
  const auto& config = replica.stream->config;
  const auto& state = replica.stream->state;
  return !replica.consumer && config.retention != "limits" &&
         config.duplicate_window > std::chrono::minutes(10) && state.last_seq > state.messages &&
         replica.sample->jsz.now - cluster::time_of_message(state.last_ts) <
             config.duplicate_window;
}

std::string describe_replicas(const cluster::RaftGroupView& group) {
  switch (group.storage()) {
    case cluster::Storage::one_memory:
      return "Its only replica is in memory.";
    case cluster::Storage::one_disk:
      return "It has only one replica.";
    case cluster::Storage::replicated:
      break;
  }
  return "It has only two replicas.";
}

bool has_restarted_replica(const Input& input, const cluster::RaftGroupView& group) {
  return std::ranges::any_of(group.replicas, [&](const cluster::GroupReplica& replica) {
    return is_restarted(input, replica.node);
  });
}

}  // namespace

findings::Findings check_streams(const Input& input) {
  findings::Findings found;
  if (playbook::has_effect(input.steps, playbook::Effect::adds_replicas) &&
      !playbook::has_effect(input.steps, playbook::Effect::restores_replicas))
    found.push_back(kReplicasNotRestored.at("",
                                            "The playbook adds replicas and does not remove them.",
                                            "Add the step restore-replicas after each-node."));
  const auto planned = planned_replicas(input);
  PlannedAccess access(input);
  for (const auto& [key, group] : cluster::raft_groups(input.now)) {
    if (cluster::needs_upgraded_leader(input.plan, group, input.now)) {
      if (cluster::has_old_majority(input.plan, group, input.now)) {
        found.push_back(cluster::queue_with_old_leader(
            group, "its servers cannot vote for the new release", "Go through 2.10 first."));
      } else if (const auto denied = access.obstacle(group); !denied.empty()) {
        found.push_back(
            cluster::queue_with_old_leader(group, denied, "Set `auth` to a user of its account."));
      }
    }
    if (input.occasion == Occasion::before_run && forgets_message_ids(group.replicas.front()) &&
        has_restarted_replica(input, group))
      found.push_back(kDuplicateWindowReset.at(
          group.path(),
          "A restart forgets the IDs of the acknowledged messages in its duplicate window.",
          "Make sure that its consumers tolerate duplicates."));
    const auto* risk = cluster::restart_risk(group);
    const auto obstacle = planned.obstacle_of(key, group);
    if (obstacle && obstacle->empty()) {
      if (cluster::may_get_stale_reads(group))
        found.push_back(cluster::kStaleReads.at(
            group.path(), "It gets three replicas, and is read with direct gets."));
      if (planned.obstacles.contains(key))
        found.push_back(
            kStreamCopied.at(group.path(), playbook::describe_replication(planned.total) + "."));
    } else if (risk && has_restarted_replica(input, group)) {
      found.push_back(
          risk->at(cluster::restart_risk_subject(group),
                   describe_replicas(group) +
                       (obstacle ? " natsctl cannot add more: " + *obstacle + "." : ""),
                   obstacle == cluster::kStaleReadsObstacle
                       ? "If stale reads are better for you, use --accept stale-reads instead."
                       : "Give it three replicas."));
    }
  }
  return found;
}

}  // namespace checks
