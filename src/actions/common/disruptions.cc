// SPDX-License-Identifier: Apache-2.0
#include "actions/common/disruptions.h"

#include "actions/jetstream/damaged_leaders.h"
#include "cluster/io/stream_access.h"
#include "rules/behavior.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

// Source: nats-server server/jetstream_api.go for step-downs, and server/events.go for LDM and KICK,
// which 2.9.10 does not support.
namespace actions {

namespace {

using base::Error;
using base::ErrorCode;
using base::Json;
using base::Result;

constexpr int kMaxElectionsPerGoal = 30;
// An election without a winner is repeated after 4 to 9 s.
constexpr auto kMaxTimeWithoutLeader = std::chrono::seconds(10);
// Since 2.11, a server responds to a step-down before the election. Without this delay, a thousand
// elections could run at once. Older servers delay their response by the same amount.
constexpr auto kStepDownInterval = std::chrono::milliseconds(250);
constexpr auto kMaxDelayToCatchUp = std::chrono::milliseconds(100);

Json placement_on(const std::string& node) {
  return node.empty() ? Json() : Json::object({{"placement", Json::object({{"preferred", node}})}});
}

Result<bool> request_for_client(cluster::SystemAccount& system,
                                const char* operation,
                                const Disruptions::Client& client) {
  const auto payload = Json::object({{"cid", client.cid}});
  if (!client.is_awaited) {
    TRY(system.connected_server());
    static_cast<void>(
        system.request_server(client.server_id, operation, payload, base::milliseconds(1)));
    TRY(base::check_canceled());
    return true;
  }
  auto response = system.request_server(client.server_id, operation, payload);
  if (response || response.error().code == ErrorCode::protocol) return static_cast<bool>(response);
  if (response.error().code != ErrorCode::not_found) return std::move(response).error();
  return Error(
      ErrorCode::not_found,
      rules::with_releases(
          "the server does not respond to per-client requests; only {kick-request} "
          "do, and only with the same system account as the server natsctl is connected to"));
}

}  // namespace

Result<void> Disruptions::spend_election(const std::string& key,
                                         const std::string& goal,
                                         base::Time now) {
  const std::lock_guard lock(mutex_);
  auto& elections = elections_[key];
  // A new goal may undo a failed attempt, such as by returning the leadership to an intact replica.
  if (elections.goal != goal) elections = {.goal = goal};
  if (elections.without_leader >= kMaxTimeWithoutLeader)
    return Error(ErrorCode::invalid, "elections keep failing to produce a leader");
  if (elections.count == kMaxElectionsPerGoal)
    return Error(ErrorCode::invalid, fmt::format("gave up after {} elections", elections.count));
  ++elections.count;
  elections.leaderless_at = now;
  return {};
}

void Disruptions::count(std::map<std::string, std::int64_t> Counts::* kind,
                        const std::string& node) {
  const std::lock_guard lock(mutex_);
  ++(counts_.*kind)[node];
}

Result<void> Disruptions::step_down(const Context& context,
                                    cluster::StreamAccess& access,
                                    const cluster::RaftGroupView& group,
                                    const std::string& preferred,
                                    const std::string& goal) {
  TRY(check_safe_to_elect(context, group, goal));
  const auto requested = context.clock.now();
  TRY(spend_election(group.key(), goal, requested));
  auto* api = TRY(access.api(group));
  count(&Counts::step_downs, group.leader()->node);
  TRY(api->request(group, "LEADER.STEPDOWN", placement_on(preferred)));
  return context.pause(requested + kStepDownInterval - context.clock.now());
}

Result<void> Disruptions::step_down_meta_leader(const Context& context,
                                                const std::string& leader,
                                                const std::string& preferred,
                                                const std::string& goal) {
  auto* system = TRY(context.system());
  TRY(spend_election("", goal, context.clock.now()));  // no other group has an empty key
  count(&Counts::meta_step_downs, leader);
  TRY(system->request("$JS.API.META.LEADER.STEPDOWN", placement_on(preferred)));
  return {};
}

void Disruptions::observe(const cluster::RaftGroupView& group, base::Time now) {
  const std::lock_guard lock(mutex_);
  const auto at = elections_.find(group.key());
  if (at == elections_.end()) return;
  auto& elections = at->second;
  if (!group.leader()) {
    elections.without_leader += now - std::exchange(elections.leaderless_at, now).value_or(now);
  } else if (group.leader()->node == elections.goal) {
    elections_.erase(at);
  } else {
    elections.leaderless_at.reset();
  }
}

Result<bool> Disruptions::notify(cluster::SystemAccount& system, const Client& client) {
  count(&Counts::notifications, client.node);
  return request_for_client(system, "LDM", client);
}

void Disruptions::keep_notice(Notice notice) {
  const std::lock_guard lock(mutex_);
  notice_ = std::move(notice);
}

Disruptions::Notice Disruptions::take_notice(const std::string& server_id) {
  const std::lock_guard lock(mutex_);
  auto notice = std::exchange(notice_, {});
  return notice.server_id == server_id ? std::move(notice) : Notice{server_id};
}

Result<bool> Disruptions::disconnect(cluster::SystemAccount& system,
                                     const Client& client,
                                     base::nanoseconds interval) {
  auto& clock = base::current_clock();
  std::unique_lock lock(mutex_);
  // A busy host wakes a thread late. With short intervals, that would cost a third of the rate.
  const auto delay = clock.now() - next_disconnect_;
  const bool catches_up = interval < kDisconnectInterval && delay < kMaxDelayToCatchUp;
  if (!catches_up) next_disconnect_ = std::max(next_disconnect_, clock.now());
  const auto end = next_disconnect_ += interval;
  ++counts_.disconnects[client.node];
  lock.unlock();
  const bool was_connected = TRY(request_for_client(system, "KICK", client));
  if (const auto now = clock.now(); now < end) clock.wait(end - now, base::wait_context().stop);
  return was_connected;
}

Disruptions::Counts Disruptions::end_step() {
  const std::lock_guard lock(mutex_);
  elections_.clear();
  return std::exchange(counts_, {});
}

}  // namespace actions
