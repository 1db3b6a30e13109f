// SPDX-License-Identifier: Apache-2.0
#include "commands/traffic.h"

#include "probe/probe_limits.h"

#include <algorithm>

namespace commands {

namespace {

bool has_temp_node_for_clients(const plan::Plan& plan, const playbook::Steps& steps) {
  return plan.temp_node &&
         std::any_of(steps.list.begin(), steps.list.end(), [&](const playbook::Step& step) {
           return step.node == plan.temp_node->node.name && !playbook::is_access_only(step);
         });
}

}  // namespace

base::Result<std::unique_ptr<Traffic>> Traffic::start(Session& session,
                                                      const playbook::Steps& steps) {
  auto traffic = std::make_unique<Traffic>();
  if (!session.plan.probe) return traffic;
  auto plan = session.plan;
  if (!has_temp_node_for_clients(plan, steps)) plan.temp_node.reset();
  for (const auto& settings : probe::probe_settings(plan)) {
    auto probe = probe::TrafficProbe::start(settings, *session.clock);
    if (!probe) return std::move(probe).error().in("traffic probe");
    traffic->probes_.push_back(*std::move(probe));
  }
  traffic->settings_ = *session.plan.probe;
  return traffic;
}

probe::ProbeResult Traffic::current_result() const {
  probe::ProbeResult sum;
  for (const auto& probe : probes_)
    sum += probe->result();
  return sum;
}

std::optional<probe::Gaps> Traffic::take_gaps() {
  if (!flows()) return std::nullopt;
  probe::Gaps longest;
  for (const auto& probe : probes_) {
    const auto gaps = probe->take_gaps();
    longest = {std::max(longest.handover, gaps.handover), std::max(longest.plain, gaps.plain)};
  }
  return longest;
}

probe::ProbeResult Traffic::finish() {
  if (final_) return *final_;
  final_.emplace();
  for (const auto& probe : probes_)
    *final_ += probe->finish();
  return *final_;
}

std::optional<std::string> Traffic::loss(run::Count count) {
  if (!flows()) return std::nullopt;
  const auto result = final_ ? *final_ : count == run::Count::final ? finish() : current_result();
  return probe::find_probe_violation(result, settings_, final_.has_value());
}

}  // namespace commands
