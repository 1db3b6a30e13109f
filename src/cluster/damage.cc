// SPDX-License-Identifier: Apache-2.0
#include "cluster/damage.h"

#include "base/excess.h"
#include "base/text.h"
#include "base/wait.h"
#include "cluster/restart_risks.h"

#include <algorithm>

#include <fmt/core.h>

namespace cluster {

namespace {

// A replica in the last two samples of its server.
struct ReplicaSamples {
  GroupReplica previous;
  GroupReplica now;

  bool is_idle() const { return previous.stream->state.last_seq == now.stream->state.last_seq; }
};

// Returns how many messages of a work queue or interest stream no consumer has received. Only the leader
// of a consumer counts its pending messages. A work queue stores every message, so sequences tell, too.
std::uint64_t count_awaited(const nats::StreamDetail& stream) {
  std::uint64_t awaited = 0;
  for (const auto& consumer : stream.consumer_detail)
    awaited = std::max(awaited, consumer.num_pending);
  const auto undelivered = count_undelivered(stream);
  const bool has_all =
      stream.config.retention == "workqueue" && undelivered <= stream.state.messages;
  return has_all ? std::max(awaited, undelivered) : awaited;
}

// Returns how many messages `one` lacks; nothing if `other` is not as far in the log.
std::optional<std::uint64_t> count_lacking(const nats::StreamDetail& one,
                                           const nats::StreamDetail& other) {
  if (other.state.last_seq < one.state.last_seq) return std::nullopt;
  const auto& config = one.config;
  const bool may_have_expired =
      config.allow_msg_ttl ||
      (config.max_age > base::nanoseconds() && one.state.first_seq > other.state.first_seq);
  if (may_have_expired) return 0;
  const auto at_most = one.state.messages + other.state.last_seq - one.state.last_seq;
  if (config.retention != "limits" && count_awaited(other) <= at_most) return 0;
  return base::excess(other.state.messages, at_most);
}

// An empty replica that receives a message before the leader's snapshot begins at the count of all
// earlier writes, including the rejected ones. That can be far beyond the leader's last sequence.
// Source: nats-server server/stream.go, `clfs` in processJetStreamMsg; seen with 2.11.17.
bool begins_after_leader(const GroupReplica& one, const GroupReplica& other) {
  return one.reported_leader() == other.node && one.sample->taken <= other.sample->requested &&
         one.stream->state.first_seq > other.stream->state.last_seq + 1;
}

std::uint64_t count_lacking(const ReplicaSamples& one, const ReplicaSamples& other) {
  if (begins_after_leader(one.previous, other.now))
    return base::excess(other.now.stream->state.messages, one.now.stream->state.messages);
  const auto across = count_lacking(*one.previous.stream, *other.now.stream).value_or(0);
  const auto before = count_lacking(*one.previous.stream, *other.previous.stream);
  const auto now = count_lacking(*one.now.stream, *other.now.stream);
  if (before.value_or(across) == 0 || now.value_or(across) == 0) return 0;
  return std::max({across, before.value_or(0), now.value_or(0)});
}

// Returns whether the leader has nothing left to send to any replica.
bool is_settled(const RaftGroupView& stream) {
  const auto* leader = stream.leader();
  return leader && std::ranges::all_of(leader->replicas(), [](const nats::RaftPeer& peer) {
           return peer.current && peer.lag == 0;
         });
}

std::vector<ReplicaSamples> samples_of(const Snapshot& now, const RaftGroupView& stream) {
  std::vector<ReplicaSamples> all;
  for (const auto& replica : stream.replicas) {
    const auto& before = now.nodes.at(replica.node).jetstream_before;
    const auto previous = before ? replica_in(stream, replica.node, *before) : std::nullopt;
    if (previous && previous->stream->created == replica.stream->created)
      all.push_back({*previous, replica});
  }
  return all;
}

bool has_two_samples(const Snapshot& now) {
  return std::ranges::all_of(now.nodes, [](const auto& node) {
    return !node.second.jetstream || node.second.jetstream_before;
  });
}

// Returns whether a replica lacks messages in both.
bool has_lasted(const Damage& earlier, const Damage& later) {
  return std::ranges::any_of(earlier.lacking,
                             [&](const auto& one) { return later.lacking.contains(one.first); });
}

}  // namespace

bool is_shifted(const GroupReplica& one, const GroupReplica& other) {
  const auto& state = one.stream->state;
  // A stream that has not stored a message since its server's start reports a zero time.
  return state.last_ts >= "2000" && state.last_ts == other.stream->state.last_ts &&
         state.last_seq < other.stream->state.last_seq;
}

std::string Damage::describe() const {
  std::vector<std::string> parts;
  for (const auto& [node, count] : lacking)
    parts.push_back(fmt::format("on {} lacks {}", node, base::count_of(count, "message")));
  auto text = "Its replica " + base::join(parts, ", and that ") + ".";
  if (is_majority_full() || fullest.empty()) return text;
  return fmt::format("{} Or that on {} has too many.", text, base::join(fullest, " and "));
}

std::optional<Damage> find_damage(const Snapshot& now, const RaftGroupView& stream) {
  if (stream.replicas.size() < 2 || !stream.consumer.empty()) return std::nullopt;
  const auto replicas = samples_of(now, stream);
  Damage damage;
  for (const auto& one : replicas) {
    std::uint64_t most = 0;
    for (const auto& other : replicas) {
      most = std::max(most, count_lacking(one, other));
      const auto behind =
          base::excess(other.now.stream->state.last_seq, one.now.stream->state.last_seq);
      if (is_shifted(one.now, other.now) && is_shifted(one.previous, other.previous)) {
        damage.is_shifted = true;
        most = std::max(most, behind);
      } else if (behind > 0 && one.is_idle() && other.is_idle() && is_settled(stream) &&
                 one.now.stream->state.messages < other.now.stream->state.messages) {
        damage.truncated.insert(one.now.node);
        most = std::max(most, other.now.stream->state.messages - one.now.stream->state.messages);
      }
    }
    if (most > 0) {
      damage.lacking[one.now.node] = most;
    } else {
      damage.fullest.push_back(one.now.node);
    }
  }
  return damage.lacking.empty() ? std::nullopt : std::optional(damage);
}

Damages find_damages(const Snapshot& now) {
  Damages damages;
  for (const auto& [key, group] : raft_groups(now)) {
    if (auto damage = find_damage(now, group)) damages[key] = *std::move(damage);
  }
  return damages;
}

Damages find_lasting_damages(Poller& poller) {
  const auto poll = [&] {
    poller.renew_jetstream();
    return poller.poll_now();
  };
  const auto latest = poller.latest();
  auto damages = find_damages(has_two_samples(latest) ? latest : poll());
  if (damages.empty()) return damages;
  const auto have_passed = [&] {
    const auto again = find_damages(poll());
    std::erase_if(damages, [&](const auto& one) {
      const auto later = again.find(one.first);
      return !one.second.is_shifted &&
             (later == again.end() || !has_lasted(one.second, later->second));
    });
    return damages.empty();
  };
  // If the wait is canceled, the last poll counts.
  static_cast<void>(base::wait_until(
      {.timeout = base::milliseconds(1500), .interval = base::milliseconds(300)}, have_passed));
  return damages;
}

std::string likely_good(const RaftGroupView& stream, const Damage& damage) {
  const auto rank = [&](const GroupReplica& replica) {
    return std::pair(damage.lacking.contains(replica.node), &replica != stream.leader());
  };
  return std::ranges::min_element(stream.replicas, {}, rank)->node;
}

findings::Findings to_findings(const Damages& damages) {
  findings::Findings found;
  for (const auto& [key, damage] : damages)
    found.push_back(kStreamDamaged.at(path_of(key), damage.describe(), "Run natsctl repair."));
  return found;
}

}  // namespace cluster
