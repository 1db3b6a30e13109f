// SPDX-License-Identifier: Apache-2.0
#include "checks/jetstream_checks.h"
#include "checks/stream_plan.h"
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
    const auto* risk = cluster::restart_risk(group);
    const auto obstacle = planned.obstacle_of(key, group);
    if (obstacle && obstacle->empty()) {
      if (planned.obstacles.contains(key))
        found.push_back(
            kStreamCopied.at(group.path(), playbook::describe_replication(planned.total) + "."));
    } else if (risk && has_restarted_replica(input, group)) {
      found.push_back(risk->at(cluster::restart_risk_subject(group),
                               describe_replicas(group) +
                                   (obstacle ? " natsctl cannot add more: " + *obstacle + "." : ""),
                               "Give it three replicas."));
    }
  }
  return found;
}

}  // namespace checks
