// SPDX-License-Identifier: Apache-2.0
#include "actions/jetstream/meta_snapshot.h"

#include "actions/common/query_servers.h"
#include "actions/jetstream/meta_leader.h"
#include "base/first_few.h"
#include "base/log.h"
#include "rules/behavior.h"

#include <map>

#include <fmt/core.h>

namespace actions {

namespace {

using base::Result;

constexpr auto kTriggeredSnapshotTimeout = std::chrono::seconds(3);

bool replays_old_count(const std::string& version) {
  return rules::Behavior("starts-with-old-replica-count").is_in(version);
}

// Tracks the servers that still need a snapshot.
class SnapshotWatch {
 public:
  SnapshotWatch(const Context& context, std::set<std::string> nodes)
      : context_(context), pending_(std::move(nodes)) {
    const auto now = context.poller.cached();
    std::erase_if(pending_, [&](const std::string& node) {
      const auto* sample = now.find(node);
      return sample != nullptr && sample->varz && !replays_old_count(sample->varz->version);
    });
  }

  const std::set<std::string>& pending() const { return pending_; }

  // Polls the servers, and returns whether none is pending.
  bool update() {
    const std::vector nodes(pending_.begin(), pending_.end());
    const auto responses = query_servers(nodes, [&](const std::string& node) {
      return context_.poller.request(node, cluster::MonitoringEndpoint::jsz, base::Json::object());
    });
    for (std::size_t i = 0; i < nodes.size(); ++i) {
      if (responses[i] && has_snapshot(nodes[i], *responses[i])) pending_.erase(nodes[i]);
    }
    return pending_.empty();
  }

 private:
  // Applications that create consumers keep the log from being empty, so the time counts too.
  bool has_snapshot(const std::string& node, const base::Json& jsz) {
    const auto& snapshot = jsz["meta_cluster"]["snapshot"];
    if (snapshot["pending_entries"].integer(-1) == 0) return true;
    const auto now = base::parse_time(jsz["now"].text());
    if (!now) return false;
    const auto since = first_seen_.try_emplace(node, *now).first->second;
    const auto taken = base::parse_time(snapshot["last_time"].text());
    return taken && *taken > since;
  }

  const Context& context_;
  std::set<std::string> pending_;
  std::map<std::string, base::WallTime> first_seen_;  // by each server's own clock
};

// Stops at the first server that takes no snapshot, because the others have the same config.
Result<void> elect_in_turn(const Context& context, SnapshotWatch& watch, std::string leader) {
  const auto elect = [&](const std::string& node) -> Result<bool> {
    if (node == leader) TRY(transfer_meta_leadership(context, {.name = node}));
    TRY(move_meta_leader_to(context, {node}));
    leader = node;
    return context.wait_until(
        {node + ": waiting for a meta group snapshot", kTriggeredSnapshotTimeout},
        [&] { return watch.update() || !watch.pending().contains(node); });
  };

  // The original leader is last, which also returns the leadership.
  const auto original = leader;
  for (const auto& node : std::set(watch.pending())) {
    if (node != original && watch.pending().contains(node) && !TRY(elect(node))) return {};
  }
  if (watch.pending().contains(original)) TRY(elect(original));
  return {};
}

Result<void> trigger_snapshots(Context context, SnapshotWatch& watch) {
  context.add_note = [](const std::string&) {};  // the leadership ends up where it was
  const base::ProgressScope scope([report = base::wait_context().on_progress](const auto&) {
    report("taking meta group snapshots, which make the new replica counts crash-safe");
  });
  const auto leader = TRY(fetch_meta_leader(context));
  if (leader.empty())
    return base::Error(base::ErrorCode::not_found, "the meta leader is not a member");
  auto elected = elect_in_turn(context, watch, leader);
  TRY(move_meta_leader_to(context, {leader}));
  return elected;
}

}  // namespace

Result<std::set<std::string>> take_meta_snapshots(const Context& context,
                                                  std::set<std::string> nodes,
                                                  base::nanoseconds timeout) {
  SnapshotWatch watch(context, std::move(nodes));
  if (watch.update()) return watch.pending();

  if (const auto triggered = trigger_snapshots(context, watch); !triggered) {
    if (triggered.error().code == base::ErrorCode::canceled) return triggered.error();
    base::log::info("cannot trigger a meta group snapshot: {}", triggered.error().what);
  }
  if (watch.pending().empty()) return watch.pending();

  base::Wait wait{.timeout = timeout, .interval = std::chrono::seconds(1)};
  TRY(context.wait_until(wait, [&] {
    if (watch.update()) return true;
    wait.progress = fmt::format(
        "the new replica counts become crash-safe with the next meta group snapshot on {}",
        base::first_few({watch.pending().begin(), watch.pending().end()}, 3));
    return false;
  }));
  return watch.pending();
}

}  // namespace actions
