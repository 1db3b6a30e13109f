// SPDX-License-Identifier: Apache-2.0
#include "actions/jetstream/replica_conflicts.h"

#include "actions/jetstream/replicas.h"
#include "actions/jetstream/sequence_set.h"
#include "base/text.h"
#include "cluster/restart_risks.h"

#include <algorithm>

#include <fmt/core.h>

namespace actions {

const findings::Kind kConflictingReplicas(
    {.id = "conflicting-replicas",
     .severity = findings::Severity::risk,
     .why = "Scaling the stream back down could delete acknowledged messages.",
     .explanation =
         "A server restarted unexpectedly while the stream had additional replicas, or natsctl "
         "cannot rule that out. natsctl therefore compared the messages written since the "
         "scale-up. They differ between the replicas, or could not be read, so natsctl has kept "
         "all replicas.\n\nTo read a replica, make it the leader with `nats stream cluster "
         "step-down`, and fetch the listed sequences with `nats stream get`. Publish the messages "
         "again that the stream's original server is missing. Then repeat the command and accept "
         "this risk, which scales the stream down without comparing its messages."});

namespace {

using base::Result;

constexpr auto kReadTimeout = std::chrono::seconds(30);

std::string describe_sequence_ranges(const cluster::RaftGroupView& stream) {
  std::vector<std::string> parts;
  for (const auto& replica : stream.replicas) {
    const auto& state = replica.stream->state;
    parts.push_back(fmt::format("{} has {} in sequences {} to {}",
                                replica.node,
                                base::count_of(state.messages, "message"),
                                state.first_seq,
                                state.last_seq));
  }
  return base::join(parts, ", ");
}

// Compares each replica with that of the original leader, which a scale-down keeps.
Result<Failures> compare_since_scale_up(Context& context, const Groups& streams) {
  using Comparison = ReplicaReader::Comparison;
  std::vector<Comparison> all;
  Failures failures;  // has every key from the start, so that the threads need no lock
  for (const auto* stream : streams) {
    const auto& original = context.scaled.at(stream->key());
    Comparison one{.stream = stream,
                   .nodes = ReplicaReader::leader_first(*stream, original.leader),
                   .first = original.last_sequence + 1};
    for (const auto& replica : stream->replicas)
      one.last = std::max(one.last, replica.stream->state.last_seq);
    if (one.first <= one.last) all.push_back(std::move(one));
    failures.try_emplace(stream->key());
  }

  const auto compare = [&](Comparison& one, ReplicaContent content) -> Result<void> {
    auto& conflict = failures.at(one.stream->key());
    if (one.round == 0) {
      one.reference = std::move(content);
    } else {
      conflict =
          describe_conflict(one.stream->replicas.front().stream->config, one.reference, content);
    }
    if (!conflict.empty()) one.nodes.clear();
    return {};
  };
  const auto note_unread = [&](const Comparison& one, const base::Error& error) -> Result<void> {
    failures.at(one.stream->key()) = fmt::format(
        "sequences {} to {} could not be compared: {}", one.first, one.last, error.what);
    return {};
  };
  TRY(ReplicaReader(context, kReadTimeout)
          .compare_messages(std::move(all),
                            {"comparing the messages since the scale-up", compare, note_unread}));
  std::erase_if(failures, [](const auto& failure) { return failure.second.empty(); });
  return failures;
}

}  // namespace

// Each replica removes acked and expired messages at its own time, so their absence is no conflict.
std::string describe_conflict(const nats::StreamSettings& stream,
                              const ReplicaContent& kept,
                              const ReplicaContent& other) {
  const bool may_remove_any = stream.retention != "limits" || stream.allow_msg_ttl;
  const bool may_remove_oldest = stream.max_age > base::nanoseconds();
  SequenceSet different;
  SequenceSet missing;
  auto match = kept.messages.begin();
  for (const auto& message : other.messages) {
    while (match != kept.messages.end() && match->sequence < message.sequence)
      ++match;
    if (match != kept.messages.end() && match->sequence == message.sequence) {
      if (match->digest != message.digest) different.add(message.sequence);
    } else if (!may_remove_any && !(may_remove_oldest && match == kept.messages.begin())) {
      missing.add(message.sequence);
    }
  }

  std::vector<std::string> parts;
  if (!different.empty())
    parts.push_back(fmt::format(
        "the replicas {} and {} differ in {}", kept.where, other.where, different.describe()));
  if (!missing.empty())
    parts.push_back(fmt::format(
        "the replica {} is missing {} of that {}", kept.where, missing.describe(), other.where));
  return base::join(parts, ", and ");
}

Result<Failures> find_conflicting_streams(Context& context,
                                          const GroupKeys& keys,
                                          const Failures& damaged) {
  if (keys.empty()) return Failures();
  // Poll first, because that is how the run notices the latest restarts.
  context.poller.refresh(cluster::Freshness::health());
  if (!context.run.may_have_unexpected_restart()) return Failures();

  const auto now = TRY(poll_all_streams(context));
  const auto groups = cluster::raft_groups(now);
  const auto& accepted = context.plan.policy.accept;
  Groups streams;
  Failures failures;
  for (const auto& [key, group] : groups) {
    if (!keys.contains(key) || !group.consumer.empty() || !context.scaled.at(key).has_grown() ||
        group.expected_replicas() != context.scaled.at(key).scaled_to ||
        accepted.covers(kConflictingReplicas.id, group.path()))
      continue;
    if (!damaged.contains(key)) {
      streams.push_back(&group);
    } else if (!accepted.covers(cluster::kStreamDamaged.id, group.path())) {
      failures[key] = fmt::format("{} ({})", damaged.at(key), describe_sequence_ranges(group));
    }
  }
  failures.merge(TRY(compare_since_scale_up(context, streams)));

  findings::Findings found;
  for (const auto& [key, reason] : failures) {
    found.push_back(kConflictingReplicas.at(
        cluster::path_of(key),
        "All replicas were kept, because " + reason + ".",
        fmt::format("Republish the messages that {} is missing before you accept the risk.",
                    context.scaled.at(key).leader)));
  }
  context.run.record_findings(found);
  return failures;
}

}  // namespace actions
