// SPDX-License-Identifier: Apache-2.0
#include "run/outside_changes.h"

#include "nats/version.h"
#include "run/later_versions.h"

#include <algorithm>
#include <ranges>

namespace run {

namespace {

std::string find_newest_older_release(const ServerVersions& server) {
  const auto running = nats::Version::parse(server.running);
  std::optional<nats::Version> newest;
  for (const auto& text : server.kept) {
    const auto kept = nats::Version::parse(text);
    if (kept && running && *kept < *running && (!newest || *newest < *kept)) newest = *kept;
  }
  return newest && std::ranges::contains(server.kept, server.running) ? newest->text() : "";
}

// Returns the version that the server has left without a run, or an empty string.
std::string find_version_left(const HistoryCopy& copy, const ServerVersions& server) {
  bool has_entry = false;
  for (const auto& entry : copy.entries | std::views::reverse) {
    has_entry = true;
    // A Pod that is recreated gets the template of a change that has skipped it.
    if (!std::ranges::contains(entry.servers, server.member)) {
      if (entry.changes_version() && entry.to == server.running) return {};
      continue;
    }
    // The other changes record the version of the newest server.
    if (!entry.changes_version() && entry.command != "restart") continue;
    if (!entry.changes_version()) return entry.to == server.running ? "" : entry.to;
    if (may_leave_version(entry, server.running)) return {};
    return entry.to == server.running ? entry.from.front() : entry.to;
  }
  return has_entry ? "" : find_newest_older_release(server);
}

}  // namespace

std::vector<OutsideChange> find_outside_changes(const ClusterHistory& history,
                                                const std::vector<ServerVersions>& servers) {
  std::vector<OutsideChange> changes;
  for (const auto& server : servers) {
    const auto* copy = history.copy_of(server.member);
    if (copy == nullptr || !copy->is_readable || server.running.empty()) continue;
    const auto from = find_version_left(*copy, server);
    if (from.empty()) continue;
    auto same = std::ranges::find_if(changes, [&](const OutsideChange& change) {
      return change.from == from && change.to == server.running;
    });
    if (same == changes.end()) same = changes.insert(same, {.from = from, .to = server.running});
    same->servers.push_back(server.member);
  }
  return changes;
}

}  // namespace run
