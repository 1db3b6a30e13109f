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
     .why = "natsctl cannot tell whether a replica lacks messages.",
     .explanation =
         "natsctl compares the counters of the replicas. They do not always decide while a "
         "stream removes messages, because each server does that at a time of its own. "
         "This is no sign of damage. policy.jetstream.verify_content compares every "
         "message."});

namespace {

const findings::Kind kDropsMessages(
    {.id = "repair-drops-messages",
     .severity = findings::Severity::risk,
     .why = "The repair deletes them for good, and its backup lacks them, too.",
     .explanation =
         "The replica that --good names lacks messages of another one. That is right only if the "
         "other one has kept deleted or rejected messages. Accept the loss with its number, as in "
         "repair-drops-messages:APP/ORDERS/130. The repair reads all replicas first, and stops if "
         "it finds more."});

}  // namespace

Comparison compare_streams(const Snapshot& now, const RunKnowledge& run) {
  Comparison comparison;
  const auto groups = raft_groups(now);
  for (const auto& [key, group] : groups) {
    auto judgment = judge(now, groups, group, run);
    if (judgment.damage) {
      comparison.damages[key] = *std::move(judgment.damage);
    } else if (judgment.verdict() == Verdict::unknown) {
      comparison.unknown[key] = std::move(judgment);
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
    found.push_back(kStreamDamaged.at(path_of(key), damage.describe(), "Run natsctl repair."));
  for (const auto& [key, judgment] : comparison.unknown)
    found.push_back(kStreamNotCompared.at(path_of(key), "Its replicas could not be compared."));
  return found;
}

findings::Finding dropped_messages(const std::string& path,
                                   const std::string& kept,
                                   std::uint64_t count,
                                   const std::string& which) {
  return kDropsMessages.at(fmt::format("{}/{}", path, count),
                           fmt::format("The replica on {} lacks {} that others have{}.",
                                       kept,
                                       base::count_of(count, "message"),
                                       which.empty() ? "" : ": " + which),
                           "Name another server, unless these messages are wrong.");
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
