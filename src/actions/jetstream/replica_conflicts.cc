// SPDX-License-Identifier: Apache-2.0
#include "actions/jetstream/replica_conflicts.h"

#include "actions/jetstream/for_each_group.h"
#include "actions/jetstream/replicas.h"
#include "actions/jetstream/sequence_set.h"
#include "base/text.h"
#include "cluster/restart_risks.h"

#include <algorithm>
#include <map>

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

// The progress of one stream.
struct ConflictSearch {
  std::vector<std::string> nodes;  // in the order of reading; the first one keeps its replica
  std::uint64_t first = 0;
  std::uint64_t last = 0;
  ReplicaContent kept = {};
  std::string failure = {};
};

ConflictSearch plan_search(const cluster::RaftGroupView& stream, const ScaledGroup& original) {
  ConflictSearch search{.nodes = {}, .first = original.last_sequence + 1};
  for (const auto& replica : stream.replicas) {
    auto& nodes = search.nodes;
    nodes.insert(replica.node == original.leader ? nodes.begin() : nodes.end(), replica.node);
    search.last = std::max(search.last, replica.stream->state.last_seq);
  }
  return search;
}

std::string describe_unread(const ConflictSearch& search, const std::string& cause) {
  return fmt::format(
      "sequences {} to {} could not be compared: {}", search.first, search.last, cause);
}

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

class ConflictFinder {
 public:
  explicit ConflictFinder(Context& context)
      : context_(context),
        access_(context.plan, context.poller),
        reader_(context, access_, kReadTimeout) {}

  // Each round reads one replica of every stream, so that the leaders can move together.
  Result<Failures> compare(Groups streams) {
    for (const auto* stream : streams)
      searches_.emplace(stream->key(), plan_search(*stream, context_.scaled.at(stream->key())));

    for (std::size_t round = 0; !streams.empty(); ++round) {
      std::map<std::string, std::string> leaders;
      std::erase_if(streams, [&](const auto* stream) {
        const auto& search = searches_.at(stream->key());
        return search.last < search.first || round >= search.nodes.size() ||
               !search.failure.empty();
      });
      for (const auto* stream : streams)
        leaders[stream->key()] = searches_.at(stream->key()).nodes[round];
      for (const auto& [key, cause] : TRY(transfer_leaders(context_, leaders, kReadTimeout)))
        searches_.at(key).failure = describe_unread(searches_.at(key), cause);
      TRY(for_each_group(context_,
                         "comparing the messages since the scale-up",
                         streams,
                         Concurrency::transfers,
                         [&](const auto& stream) { return advance(stream, round); }));
    }

    Failures failures;
    for (const auto& [key, search] : searches_) {
      if (!search.failure.empty()) failures[key] = search.failure;
    }
    return failures;
  }

 private:
  // Called on several threads, for different streams. Fails only if the run is canceled.
  Result<void> advance(const cluster::RaftGroupView& stream, std::size_t round) {
    auto& search = searches_.at(stream.key());
    if (!search.failure.empty()) return {};
    auto content = read(stream, search, search.nodes[round]);
    if (!content) {
      if (content.error().code == base::ErrorCode::canceled) return std::move(content).error();
      search.nodes.clear();
      if (!is_deleted(context_, stream))
        search.failure = describe_unread(search, content.error().what);
    } else if (round == 0) {
      search.kept = *std::move(content);
    } else {
      search.failure =
          describe_conflict(stream.replicas.front().stream->config, search.kept, *content);
    }
    return {};
  }

  Result<ReplicaContent> read(const cluster::RaftGroupView& stream,
                              const ConflictSearch& search,
                              const std::string& node) {
    TRY(access_.check(stream));
    return reader_.read(stream, node, search.first, search.last);
  }

  Context& context_;
  cluster::StreamAccess access_;
  ContentReader reader_;
  std::map<std::string, ConflictSearch> searches_;  // by key
};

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
  failures.merge(TRY(ConflictFinder(context).compare(std::move(streams))));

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
