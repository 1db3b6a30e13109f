// SPDX-License-Identifier: Apache-2.0
#include "checks/jetstream_checks.h"
#include "checks/stream_plan.h"
#include "cluster/replication.h"
#include "cluster/restart_risks.h"
#include "playbook/forecast.h"
#include "playbook/outage.h"
#include "rules/scaling.h"

#include <algorithm>
#include <optional>

namespace checks {

const findings::Kind kStreamCopied(
    {.id = "stream-copied",
     .severity = findings::Severity::note,
     .why = "Copying takes time, bandwidth and storage, and can delay the stream's acks.",
     .explanation =
         "If a restart would erase an R1 or R2 stream or consumer, natsctl scales it to three "
         "replicas, and restores the original replica count at the end. Except on "
         "{scaling-can-lose-data}, it also does so "
         "for an outage of more than about five seconds. On a large cluster, it scales only "
         "as many as the servers can afford. --keep-online or policy.jetstream.keep_online selects "
         "which ones. On those versions, an R1 stream can lose messages when "
         "it is scaled up.\n\nA replacement moves streams off the old server. A repair rebuilds a "
         "stream's other replicas from a good one."});

const findings::Kind kShortOutage(
    {.id = "short-outage",
     .severity = findings::Severity::note,
     .why = "Publishers may have to retry while the server restarts.",
     .explanation =
         "This stream or consumer has fewer than three replicas, so it is offline while one of its "
         "servers restarts. No stored messages are lost. Either natsctl expects the outage to last "
         "at most five seconds, so that adding replicas would be no less disruptive, or the run "
         "involves {scaling-can-lose-data}. On those, scaling up can lose messages, so the "
         "outage lasts as long as in a manual restart.\n\nIf the server fails to "
         "start, the outage lasts until it has been reverted. Use --keep-online for streams that "
         "cannot afford that."});

namespace {

const findings::Kind kReplicasNotRestored(
    {.id = "replicas-not-restored",
     .severity = findings::Severity::error,
     .why = "Streams that were temporarily scaled up would stay at three replicas after the run.",
     .explanation = "A playbook with an add-replicas step also needs a restore-replicas step after "
                    "the per-node steps."});

const findings::Kind kDuplicateWindowReset(
    {.id = "duplicate-window-reset",
     .severity = findings::Severity::risk,
     .why = "A message that was already processed would be accepted again if republished.",
     .explanation = "At startup, a server rebuilds the duplicate window from stored messages. Work "
                    "queue and interest streams delete messages once they are acked, so those "
                    "message IDs are forgotten. natsctl reports only windows longer than ten "
                    "minutes, because shorter ones just cover retries.",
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
      return "The only replica is in memory.";
    case cluster::Storage::one_disk:
      return "There is only one replica.";
    case cluster::Storage::replicated:
      break;
  }
  return "There are only two replicas.";
}

std::string remedy_for_obstacle(const std::string& obstacle) {
  if (obstacle == cluster::kStaleReadsObstacle)
    return "If stale reads are preferable to downtime, use --accept stale-reads instead.";
  if (obstacle == rules::data_loss_obstacle())
    return "Scale the stream to three replicas. To have that done for the run only, despite the "
           "danger, use --keep-online.";
  if (obstacle == cluster::kBudgetObstacle)
    return "Memory streams and the busiest streams are scaled first. To choose others, or all, use "
           "--keep-online.";
  return "Scale it to three replicas.";
}

bool has_restarted_replica(const Input& input, const cluster::RaftGroupView& group) {
  return std::ranges::any_of(group.replicas, [&](const cluster::GroupReplica& replica) {
    return is_restarted(input, replica.node);
  });
}

// `obstacle` is set if the group should be scaled, but cannot be.
findings::Finding report_unprotected(const Input& input,
                                     const cluster::RaftGroupView& group,
                                     std::optional<std::string> obstacle) {
  const auto* risk = cluster::restart_risk(group);
  const auto has_short_outage = [&](const cluster::GroupReplica& replica) {
    return !input.plan.is_selected(replica.node) ||
           playbook::is_outage_expected(input.steps.short_outages, replica.node);
  };
  const auto has_slow_store = [&](const cluster::GroupReplica& replica) {
    return !has_short_outage(replica) && input.steps.short_outages.contains(replica.node);
  };
  if (!obstacle && std::ranges::any_of(group.replicas, has_slow_store))
    obstacle = rules::data_loss_obstacle();
  if (risk == &cluster::kStreamOffline && (!obstacle || obstacle == rules::data_loss_obstacle()) &&
      std::ranges::all_of(group.replicas, has_short_outage))
    return kShortOutage.at(group.path(), describe_replicas(group));
  if (is_standalone(input, group)) {
    return risk->at(cluster::restart_risk_subject(group),
                    describe_replicas(group) + " A standalone server cannot have more.",
                    risk == &cluster::kMemoryOnlyData
                        ? "If the data must survive a restart, recreate it with file storage."
                        : "Schedule the restart for a quiet period.");
  }
  return risk->at(cluster::restart_risk_subject(group),
                  describe_replicas(group) +
                      (obstacle ? " natsctl cannot add more replicas: " + *obstacle + "." : ""),
                  remedy_for_obstacle(obstacle.value_or("")));
}

}  // namespace

findings::Findings check_streams(const Input& input) {
  findings::Findings found;
  if (playbook::has_effect(input.steps, playbook::Effect::adds_replicas) &&
      !playbook::has_effect(input.steps, playbook::Effect::restores_replicas))
    found.push_back(kReplicasNotRestored.at(
        "",
        "The playbook adds replicas but never removes them.",
        "Add a restore-replicas step after the playbook's each-node block."));

  const auto planned = planned_replicas(input);
  PlannedAccess access(input);
  for (const auto& [key, group] : cluster::raft_groups(input.now)) {
    if (cluster::needs_upgraded_leader(input.plan, group, input.now)) {
      if (cluster::has_old_majority(input.plan, group, input.now)) {
        found.push_back(cluster::queue_with_old_leader(
            group,
            "the stream's servers cannot vote for a leader that runs the new version",
            "Upgrade to 2.10 first."));
      } else if (const auto denied = access.obstacle(group); !denied.empty()) {
        found.push_back(cluster::queue_with_old_leader(
            group, denied, "Set `auth` to a user in the stream's account."));
      }
    }

    if (input.phase == CheckPhase::before_run && forgets_message_ids(group.replicas.front()) &&
        has_restarted_replica(input, group))
      found.push_back(kDuplicateWindowReset.at(
          group.path(),
          "A restart clears the IDs of acked messages from the stream's duplicate window.",
          "Make sure the stream's consumers tolerate duplicates."));

    const auto obstacle = planned.obstacle_of(key, group);
    if (obstacle && obstacle->empty()) {
      if (cluster::may_get_stale_reads(group))
        found.push_back(cluster::kStaleReads.at(
            group.path(),
            "The stream serves direct get requests and will be scaled to three replicas."));
      if (planned.obstacles.contains(key))
        found.push_back(
            kStreamCopied.at(group.path(), playbook::describe_replication(planned.total) + "."));
    } else if (cluster::restart_risk(group) && has_restarted_replica(input, group)) {
      found.push_back(report_unprotected(input, group, obstacle));
    }
  }
  return found;
}

}  // namespace checks
