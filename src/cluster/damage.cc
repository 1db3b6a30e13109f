// SPDX-License-Identifier: Apache-2.0
#include "cluster/damage.h"

#include "base/text.h"
#include "cluster/restart_risks.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

namespace cluster {

const findings::Kind kStreamNotCompared(
    {.id = "stream-not-compared",
     .severity = findings::Severity::note,
     .why = "natsctl cannot tell whether a replica is missing messages.",
     .explanation = "natsctl compares the message counters of the replicas. The result can be "
                    "inconclusive while a stream is removing messages, because each server removes "
                    "them independently. This does not indicate damage. Set "
                    "policy.jetstream.verify_content to compare every message."});

namespace {

const findings::Kind kDropsMessages(
    {.id = "repair-drops-messages",
     .severity = findings::Severity::risk,
     .why = "The repair deletes these messages permanently and does not back them up.",
     .explanation = "The replica selected with --good is missing messages that another replica "
                    "has. Choose it only if those messages were deleted or rejected, and the other "
                    "replica kept them by mistake. To accept the loss, include the message count, "
                    "as in repair-drops-messages:APP/ORDERS/130. The repair reads all replicas "
                    "first, and stops if it would drop more messages than you accepted."});

}  // namespace

Comparison compare_streams(const Snapshot& now, const ComparisonContext& run) {
  Comparison comparison;
  const auto groups = raft_groups(now);
  for (const auto& [key, group] : groups) {
    auto compared = compare_replicas(now, groups, group, run);
    if (compared.damage) {
      comparison.damages[key] = *std::move(compared.damage);
    } else if (compared.verdict() == Verdict::unknown) {
      comparison.unknown[key] = std::move(compared);
    }
  }
  return comparison;
}

std::string likely_good(const RaftGroupView& stream, const Damage& damage) {
  const auto rank = [&](const GroupReplica& replica) {
    return std::pair(damage.lacking.contains(replica.node), &replica != stream.leader());
  };
  return std::ranges::min_element(stream.replicas, {}, rank)->node;
}

findings::Findings to_findings(const Comparison& comparison) {
  findings::Findings found;
  for (const auto& [key, damage] : comparison.damages)
    found.push_back(kStreamDamaged.at(path_of(key), damage.describe(), "Repair the stream."));
  for (const auto& [key, compared] : comparison.unknown)
    found.push_back(
        kStreamNotCompared.at(path_of(key), "The stream's replicas could not be compared."));
  return found;
}

findings::Finding dropped_messages(const std::string& path,
                                   const std::string& kept,
                                   std::uint64_t count,
                                   const std::string& which) {
  return kDropsMessages.at(
      fmt::format("{}/{}", path, count),
      fmt::format("The replica on {} is missing {} that other replicas have{}.",
                  kept,
                  base::count_of(count, "message"),
                  which.empty() ? "" : ": " + which),
      "Choose a different server, unless these messages should be dropped.");
}

bool accepts_dropping(const findings::Acceptances& accepted,
                      const std::string& path,
                      std::uint64_t count) {
  return std::ranges::any_of(accepted.entries, [&](const std::string& entry) {
    const auto number = base::parse_int(entry.substr(entry.rfind('/') + 1));
    return number && std::cmp_greater_equal(*number, count) &&
           findings::Acceptances{{entry}}.covers(kDropsMessages.id,
                                                 fmt::format("{}/{}", path, *number));
  });
}

}  // namespace cluster
