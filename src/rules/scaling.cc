// SPDX-License-Identifier: Apache-2.0
#include "rules/scaling.h"

#include "base/text.h"
#include "rules/catalog.h"

#include <algorithm>

#include <fmt/format.h>

namespace rules {

namespace {

Versions all_versions(const Scaling& scaling) {
  auto all = scaling.running;
  all.insert_range(scaling.later);
  return all;
}

bool has_version_in(const Versions& versions, const Range& range) {
  return std::ranges::any_of(versions, [&](const auto& text) {
    const auto version = nats::Version::parse(text);
    return version && range.contains(*version);
  });
}

// Ignores the rules' conditions on the config, which the caller may not have read.
bool may_isolate_replicas(const Versions& versions) {
  return std::ranges::any_of(catalog().incompatibilities, [&](const auto& problem) {
    return problem.ends_with_upgrade && std::ranges::any_of(problem.rules, [&](const Rule& rule) {
             return has_version_in(versions, rule.from) && has_version_in(versions, rule.to);
           });
  });
}

std::string find_obstacle_of_mix(const Scaling& scaling) {
  const auto describe = [](const Versions& versions, const char* harm) {
    return fmt::format("while the cluster runs a mix of {}, scaling can {}",
                       base::join({versions.begin(), versions.end()}, " and "),
                       harm);
  };
  // See the compatibility rule desired-state.
  const Behavior desired_state("scales-by-desired-state");
  if (Behavior("reads-desired-state").is_missing_in_any(scaling.running) &&
      desired_state.is_in_any(scaling.running))
    return describe(scaling.running, "leave a stream with two leaders");
  if (!scaling.is_amid_rollout) return {};

  const auto all = all_versions(scaling);
  if (Behavior("recovers-old-replica-count").is_in_any(all) || desired_state.divides(all) ||
      Behavior("leader-orders-removals").divides(all) || may_isolate_replicas(all))
    return describe(all, "hang, or leave replicas that differ");
  return {};
}

std::string find_harm_to_traffic(const Scaling& scaling, const nats::StreamDetail& stream) {
  // Source: nats-server server/stream.go, checkStreamCfg.
  if (stream.config.reported["persist_mode"].text() == "async")
    return "a stream with persist_mode async cannot be replicated";

  // The leader counts a sourced message as stored once it is proposed, and a scale-down drops
  // pending proposals. Source: nats-server server/stream.go, processInboundSourceMsg; seen with
  // 2.11.17 to 2.14.5.
  if (!stream.sources.empty())
    return "scaling the stream back down can skip a message from its sources";

  if (stream.config.retention != "limits" && stream.config.num_replicas == 1 &&
      !stream.consumer_detail.empty() &&
      Behavior("scaling-pauses-queues").is_in_any(scaling.running))
    return with_releases(
        "on {scaling-pauses-queues}, a work queue or interest stream accepts no messages for 10s "
        "when it is scaled up");

  // Ephemeral consumers with ack policy "none" are safe, because clients recreate them.
  if (std::ranges::any_of(stream.consumer_detail, [](const nats::ConsumerDetail& consumer) {
        return consumer.config.durable_name.empty() && consumer.config.ack_policy != "none";
      }))
    return "scaling can make an ephemeral consumer lose its acknowledgments";
  return {};
}

std::string find_bug_of_consumer(const Scaling& scaling, const nats::ConsumerSettings& consumer) {
  const auto& stream = scaling.stream.front()->config;
  if (consumer.durable_name.empty()) return {};
  if ((consumer.mem_storage || stream.storage == "memory") &&
      Behavior("memory-consumer-stays-behind").is_in_any(all_versions(scaling)))
    return with_releases(
        "on {memory-consumer-stays-behind}, a restarted replica of an in-memory consumer does not "
        "catch up");
  if (std::min(scaling.replicas, nats::replicas_of(consumer, stream)) == 1 &&
      Behavior("scaling-resets-consumer").is_in_any(scaling.running))
    return with_releases(
        "on {scaling-resets-consumer}, scaling up a consumer redelivers acknowledged messages");
  return {};
}

std::string find_bug_of_stream(const Scaling& scaling) {
  const auto& config = scaling.stream.front()->config;
  const auto all = all_versions(scaling);
  // Seen in three rollbacks from 2.10.29 to 2.9.25. A rollback's plan still names the newer
  // version.
  if (const Behavior binary("binary-stream-snapshots"); config.max_msgs_per_subject > 0 &&
                                                        binary.is_in_any(scaling.running) &&
                                                        binary.is_missing_in_any(all))
    return with_releases(
        "a new key-value bucket replica on an older version may never catch up with a leader on "
        "{binary-stream-snapshots}");
  // See the compatibility rule raft-delete-range.
  if (!config.mirror.is_null() && Behavior("panics-on-delete-ranges").is_in_any(all) &&
      Behavior("writes-delete-ranges").is_in_any(all))
    return with_releases(
        "a mirror with a replica on {writes-delete-ranges} can cause {panics-on-delete-ranges} to "
        "panic");

  const bool omits_consumers = Behavior("snapshots-omit-consumers").is_in_any(all);
  for (const auto* replica : scaling.stream) {
    for (const auto& consumer : replica->consumer_detail) {
      if (omits_consumers)
        return with_releases(
            "{snapshots-omit-consumers} can lose a stream's consumers when the stream is scaled");
      if (auto bug = find_bug_of_consumer(scaling, consumer.config); !bug.empty()) return bug;
    }
  }

  // An in-memory R1 stream is scaled despite this bug, because a restart would lose its data.
  if ((scaling.replicas == 1 && config.storage == "memory") ||
      !Behavior("recovers-old-replica-count").is_in_any(scaling.running))
    return {};
  // An R1 replica becomes leader without an election.
  return scaling.replicas == 1
             ? "with the current version, a crash after scaling up would leave the stream "
               "with two leaders"
             : "with the current version, a crash after scaling up can lose a replica";
}

}  // namespace

std::string find_scaling_obstacle(const Scaling& scaling) {
  if (scaling.is_avoidable && Behavior("scaling-can-lose-data").is_in_any(all_versions(scaling)))
    return data_loss_obstacle();
  if (auto obstacle = find_obstacle_of_mix(scaling); !obstacle.empty() || scaling.stream.empty())
    return obstacle;
  if (scaling.consumer != nullptr) return find_bug_of_consumer(scaling, scaling.consumer->config);
  for (const auto* replica : scaling.stream) {
    if (auto harm = scaling.is_temporary ? find_harm_to_traffic(scaling, *replica) : "";
        !harm.empty())
      return harm;
  }
  return find_bug_of_stream(scaling);
}

std::string data_loss_obstacle() {
  return with_releases(
      "on {scaling-can-lose-data}, scaling up can lose data that would survive the restart");
}

}  // namespace rules
