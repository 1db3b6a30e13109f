// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"
#include "gates/jetstream_context.h"

#include <map>
#include <string_view>

#include <fmt/core.h>

// Checks that mirrors and sourcing streams still receive messages from their origins. Origins
// outside the plan are skipped, since they may go offline for unrelated reasons.
//
// A leader and current replicas do not prove that messages flow: a mirror that lost its delivery
// subscription has both, and reports "lag": 0 (observed on 2.9.10, 2.10.27 and 2.15.1). The
// condition therefore compares a mirror's sequence with its origin's, and checks when the receiving
// stream's leader last heard from the origin, which sends a heartbeat every second.
namespace gates {

namespace {

using cluster::RaftGroupView;

// The streams of all accounts and domains.
using StreamsByName = std::multimap<std::string_view, const cluster::RaftGroups::value_type*>;

struct SourceLink {
  const JetStreamContext& jetstream;
  const StreamsByName& streams;
  const std::string& key;
  const RaftGroupView& group;
  const nats::SourceInfo& source;
  bool is_mirror;

  std::string name() const {
    return fmt::format(
        "{} {} stream {}", group.name(), is_mirror ? "mirrors" : "has source", source.name);
  }
};

// Returns the origin of a mirror or source if servers of this plan have it. An origin in another
// account or domain is found by its name; returns nullptr if that is ambiguous.
const std::string* find_origin(const SourceLink& link) {
  const auto api = link.source.external["api"].text();
  const auto words = base::split(api, '.');
  const bool names_domain = words.size() == 3 && words[0] == "$JS" && words[2] == "API";
  const std::string* found = nullptr;
  for (auto [at, end] = link.streams.equal_range(link.source.name); at != end; ++at) {
    const auto& [key, group] = *at->second;
    const bool is_own_account =
        group.account == link.group.account && group.domain == link.group.domain;
    const bool is_candidate = api.empty()    ? is_own_account
                              : names_domain ? group.domain == words[1]
                                             : !is_own_account;
    if (!is_candidate) continue;
    if (found) return nullptr;
    found = &key;
  }
  return found;
}

std::uint64_t last_seq(const cluster::GroupReplica& replica) {
  return replica.stream->state.last_seq;
}

const cluster::StreamBaseline* find_stream_baseline(const cluster::JetStreamBaseline* before,
                                                    const std::string& key) {
  if (!before) return nullptr;
  const auto at = before->streams.find(key);
  return at == before->streams.end() ? nullptr : &at->second;
}

bool is_filtered(const cluster::GroupReplica& mirror) {
  const auto& config = mirror.stream->config.mirror;
  return !config["filter_subject"].text().empty() || !config["subject_transforms"].items().empty();
}

// Describes a mirror that is behind its origin and not advancing, or returns an empty string. A
// sourcing stream assigns its own sequence numbers, so it cannot be compared this way.
std::string find_missing_messages(const SourceLink& link,
                                  const std::string& origin,
                                  const cluster::JetStreamBaseline* before) {
  const auto& leader = *link.group.leader();
  if (!link.is_mirror || is_filtered(leader)) return {};
  const auto origin_state = leader_state_before(link.jetstream, origin, leader);
  if (!origin_state || origin_state->stream->state.messages == 0) return {};

  const auto earlier = link.jetstream.before->find(link.key);
  const auto* previous =
      earlier == link.jetstream.before->end() ? nullptr : earlier->second.replica_on(leader.node);
  const bool is_idle = previous && last_seq(*previous) == last_seq(leader);
  if (!is_idle || last_seq(leader) >= last_seq(*origin_state)) return {};

  const auto* baseline = find_stream_baseline(before, link.key);
  const auto* origin_baseline = find_stream_baseline(before, origin);
  const bool was_behind_before = baseline && origin_baseline &&
                                 baseline->last_seq == last_seq(leader) &&
                                 origin_baseline->last_seq > baseline->last_seq;
  if (was_behind_before) return {};
  return fmt::format("the mirror is at sequence {}, but {} is at {}",
                     last_seq(leader),
                     origin,
                     last_seq(*origin_state));
}

void check_source(LimitedResults& problems,
                  const SourceLink& link,
                  const cluster::JetStreamBaseline* before) {
  const auto* origin = find_origin(link);
  if (!origin) return;
  // Skip a link that is new or whose origin was recreated, because it may never become active.
  if (before && (!before->followed.contains(cluster::source_name(link.key, link.source)) ||
                 link.jetstream.groups->at(*origin).created() > before->taken))
    return;
  const auto missing = find_missing_messages(link, *origin, before);
  if (!missing.empty()) {
    problems.add(link.group.leader()->node, link.name() + ": " + missing, "the mirror to catch up");
  } else if (cluster::is_silent(link.source)) {
    problems.add(
        link.group.leader()->node, link.name() + ": no contact", "a heartbeat every second");
  }
}

std::vector<ConditionResult> sources_followed(const GateContext& context) {
  return check_jetstream(
      ConditionResults("sources-followed"),
      make_jetstream_context(context),
      "every mirror and source is active",
      [&](ConditionResults& results, const JetStreamContext& jetstream) {
        LimitedResults problems(results);
        const auto* before = find_jetstream_baseline(context);
        StreamsByName streams;
        for (const auto& entry : *jetstream.groups) {
          if (entry.second.consumer.empty()) streams.emplace(entry.second.stream, &entry);
        }

        for (const auto& entry : *jetstream.groups) {
          const auto& key = entry.first;
          const auto& group = entry.second;
          const auto* leader = group.leader();
          if (!leader || !group.consumer.empty()) continue;
          const auto evaluate = [&](const auto& source, bool is_mirror) {
            check_source(problems, {jetstream, streams, key, group, source, is_mirror}, before);
          };
          if (leader->stream->mirror) evaluate(*leader->stream->mirror, true);
          for (const auto& source : leader->stream->sources)
            evaluate(source, false);
        }
      });
}

}  // namespace

std::vector<Condition> jetstream_flow_conditions() {
  return {{"sources-followed",
           "every previously active mirror and source of a stream on these servers is still active",
           sources_followed,
           "elect a new leader for the stalled stream with `nats stream cluster step-down`, or "
           "check whether exports and imports have changed"}};
}

}  // namespace gates
