// SPDX-License-Identifier: Apache-2.0
#include "cluster/damage.h"

#include "base/text.h"
#include "base/wait.h"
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

// Keeps the streams that are not decided as equal, with their later answer.
void merge_later(Comparison& comparison, const Comparison& later) {
  Comparison merged;
  const auto keep = [&](const std::string& key, const Damage* earlier) {
    const auto damage = later.damages.find(key);
    if (earlier && earlier->is_shifted) {
      merged.damages[key] = *earlier;
    } else if (earlier && damage != later.damages.end() && has_lasted(*earlier, damage->second)) {
      merged.damages[key] = damage->second;
    } else if (const auto unknown = later.unknown.find(key); unknown != later.unknown.end()) {
      merged.unknown.insert(*unknown);
    } else if (damage != later.damages.end()) {
      merged.unknown[key] = {.damage = damage->second};
    }
  };
  for (const auto& [key, damage] : comparison.damages)
    keep(key, &damage);
  for (const auto& [key, judgment] : comparison.unknown)
    keep(key, judgment.damage ? &*judgment.damage : nullptr);
  comparison = std::move(merged);
}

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

Comparison compare_streams(Poller& poller,
                           const RunKnowledge& run,
                           base::nanoseconds patience,
                           const std::function<bool(const std::string&)>& is_meant) {
  // A busy server may be slow to apply its log.
  constexpr base::nanoseconds kPatienceWithStopped = std::chrono::seconds(5);
  constexpr base::nanoseconds kPatienceWithUnknown = base::milliseconds(900);
  const auto poll = [&] {
    poller.renew_jetstream();
    return poller.poll_now();
  };
  const auto latest = poller.latest();
  auto comparison = compare_streams(has_two_samples(latest) ? latest : poll(), run);
  const auto is_not_meant = [&](const auto& one) { return is_meant && !is_meant(one.first); };
  std::erase_if(comparison.damages, is_not_meant);
  std::erase_if(comparison.unknown, is_not_meant);
  const auto started = base::real_clock().now();
  std::map<std::string, base::Time> damaged_since;
  const auto is_decided = [&] {
    const auto time = base::real_clock().now();
    std::erase_if(damaged_since,
                  [&](const auto& one) { return !comparison.damages.contains(one.first); });
    bool waits = !comparison.unknown.empty() && time - started < kPatienceWithUnknown;
    for (const auto& [key, damage] : comparison.damages) {
      const auto needed =
          damage.truncated.empty() ? patience : std::max(patience, kPatienceWithStopped);
      waits |= time - damaged_since.try_emplace(key, time).first->second < needed;
    }
    return !waits;
  };
  bool is_first = true;
  const auto polls_until_decided = [&] {
    if (!std::exchange(is_first, false)) merge_later(comparison, compare_streams(poll(), run));
    return is_decided();
  };
  // If the wait is canceled or over, the last poll counts.
  static_cast<void>(base::wait_until({.timeout = 2 * std::max(patience, kPatienceWithStopped),
                                      .interval = base::milliseconds(300)},
                                     polls_until_decided));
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
