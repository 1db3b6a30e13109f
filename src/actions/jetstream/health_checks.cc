// SPDX-License-Identifier: Apache-2.0
#include "actions/jetstream/health_checks.h"

#include "rules/behavior.h"

#include <algorithm>

#include <fmt/core.h>

namespace actions {

namespace {

using base::Result;

constexpr base::nanoseconds kMinGap = std::chrono::milliseconds(750);
constexpr base::nanoseconds kMaxProbePeriod = std::chrono::minutes(1);
constexpr base::nanoseconds kGapTimeout = std::chrono::seconds(10);

struct HealthChecks {
  std::int64_t count = 0;
  base::nanoseconds uptime{};
};

Result<HealthChecks> fetch_health_checks(const Context& context, const std::string& node) {
  const auto varz =
      TRY(context.poller.request(node, cluster::MonitoringEndpoint::varz, base::Json::object()));
  const auto now = TRY(base::parse_time(varz["now"].text()));
  const auto start = TRY(base::parse_time(varz["start"].text()));
  return HealthChecks{varz["http_req_stats"]["/healthz"].integer(), now - start};
}

}  // namespace

bool is_exposed_to_health_checks(const cluster::Snapshot& now,
                                 const cluster::RaftGroupView& group,
                                 const std::string& node) {
  const auto* replica = group.replica_on(node);
  if (replica == nullptr || !now.nodes.at(node).varz || group.is_in_memory()) return false;
  const auto& version = now.nodes.at(node).varz->version;
  return rules::Behavior("health-check-resets-replicas").is_in(version) &&
         !replica->stream->consumer_detail.empty();
}

Result<void> wait_for_gap_in_health_checks(const Context& context, const std::string& node) {
  context.poller.refresh(cluster::Freshness::health(node));  // outlasts natsctl's last request
  auto last = TRY(fetch_health_checks(context, node));
  if (last.count == 0 || last.uptime / last.count > kMaxProbePeriod) return {};

  const auto next_is_overdue = std::max(kMinGap, 2 * last.uptime / last.count);
  const base::Wait wait{node + ": waiting for a gap between requests for /healthz",
                        next_is_overdue + kGapTimeout,
                        std::chrono::milliseconds(50)};
  const bool has_gap = TRY(context.wait_until(wait, [&]() -> Result<bool> {
    const auto now = TRY(fetch_health_checks(context, node));
    const auto pause = now.uptime - last.uptime;
    if (now.count == last.count) return pause >= next_is_overdue;
    // A slow response can span many requests.
    const bool follows_pause = pause >= kMinGap && now.count == last.count + 1;
    last = now;
    return follows_pause;
  }));
  if (has_gap) return {};
  return base::Error(
      base::ErrorCode::refused,
      fmt::format("another program keeps requesting /healthz from {}, which on its version can "
                  "erase the acks of a consumer that gets replicas; pause that program",
                  node));
}

}  // namespace actions
