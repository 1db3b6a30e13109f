// SPDX-License-Identifier: Apache-2.0
#include "tests/system/faults/verify/timeline.h"

#include "playbook/step.h"

#include <algorithm>

namespace verify {

namespace {

using base::WallTime;

constexpr auto kMinRouteLifetime =
    std::chrono::milliseconds(200);  // longer than a duplicate route exists
constexpr auto kClockTolerance = std::chrono::milliseconds(250);

// Steps by ID, with the recovery steps.
std::map<std::string, playbook::Step> planned_steps(const std::vector<run::Event>& events) {
  std::map<std::string, playbook::Step> result;
  if (events.empty()) return result;
  const auto& steps = std::get<run::RunStarted>(events.front().data).steps;
  for (const auto& step : steps.list)
    result[step.id] = step;
  for (const auto& [node, list] : steps.recovery) {
    for (const auto& step : list)
      result[step.id] = step;
  }
  return result;
}

std::vector<StepSpan> steps_of(std::size_t run, const std::vector<run::Event>& events) {
  std::vector<StepSpan> spans;
  const auto planned = planned_steps(events);
  bool open = false;
  std::string recovering;
  const auto close = [&](WallTime time) {
    if (open) spans.back().ended = time;
    open = false;
  };
  for (const auto& event : events) {
    if (const auto* started = event.as<run::StepStarted>()) {
      close(event.time);
      const auto step = planned.find(event.step);
      spans.push_back({.run = run,
                       .id = event.step,
                       .action = step == planned.end() ? std::string() : step->second.action,
                       .node = event.node,
                       .changes = started->changes,
                       .recovery = !recovering.empty(),
                       .failed = false,
                       .started = event.time,
                       .ended = WallTime::max()});
      open = true;
    } else if (event.is<run::StepFailed>()) {
      if (open) spans.back().failed = true;
      close(event.time);
    } else if (event.is<run::RecoveryStarted>() || event.is<run::RecoveryFinished>()) {
      recovering = event.is<run::RecoveryStarted>() ? event.node : "";
      close(event.time);
    } else if (event.is<run::StepFinished>() || event.ending() != nullptr) {
      close(event.time);
    }
  }
  return spans;
}

}  // namespace

Timeline::Timeline(const Evidence& evidence) : evidence_(evidence) {
  for (std::size_t run = 0; run < evidence.runs.size(); ++run) {
    const auto steps = steps_of(run, evidence.runs[run]);
    steps_.insert(steps_.end(), steps.begin(), steps.end());
  }
}

std::vector<const plan::Node*> Timeline::other_members(const std::string& node) const {
  auto nodes = plan().nodes_of_cluster(plan().cluster_of(node));
  std::erase_if(nodes, [&](const auto* other) {
    return other->name == node || !plan().is_member(other->name);
  });
  return nodes;
}

std::vector<const ServerProcess*> Timeline::processes_of(const std::string& node) const {
  std::vector<const ServerProcess*> result;
  for (const auto& process : evidence_.processes) {
    if (process.node == node) result.push_back(&process);
  }
  return result;
}

std::optional<WallTime> Timeline::end_of(const ServerProcess& process) const {
  if (process.exited) return process.exited;
  std::optional<WallTime> end;
  const auto at = [&](WallTime time) {
    if (time > process.started && (!end || time < *end)) end = time;
  };
  for (const auto* next : processes_of(process.node))
    at(next->started);
  for (const auto& disturbance : evidence_.disturbances) {
    if (disturbance.effect == Disturbance::Effect::server_down && disturbance.node == process.node)
      at(disturbance.from);
  }
  return end;
}

const ServerProcess* Timeline::running(const std::string& node, WallTime time) const {
  const ServerProcess* result = nullptr;
  for (const auto* process : processes_of(node)) {
    const auto end = end_of(*process);
    if (process->started <= time && (!end || *end > time)) result = process;
  }
  return result;
}

const StepSpan* Timeline::intent(const std::string& node, WallTime time) const {
  for (const auto& step : steps_) {
    if (step.changes && step.node == node && step.covers(time)) return &step;
  }
  return nullptr;
}

bool Timeline::linked(const plan::Node& a,
                      const plan::Node& b,
                      WallTime from,
                      WallTime until) const {
  const auto connects = [&](const plan::Node& one, const plan::Node& other) {
    const auto* process = running(one.name, until);
    return process != nullptr &&
           std::any_of(process->routes.begin(), process->routes.end(), [&](const auto& route) {
             const bool lasted = !route.closed || *route.closed - route.opened >= kMinRouteLifetime;
             return route.port == other.route.port && lasted && route.opened <= until &&
                    (!route.closed || *route.closed >= from);
           });
  };
  return connects(a, b) || connects(b, a);
}

const Disturbance* Timeline::disturbed(Disturbance::Effect effect,
                                       const std::string& node,
                                       WallTime from,
                                       WallTime until) const {
  for (const auto& disturbance : evidence_.disturbances) {
    if (disturbance.effect == effect && disturbance.node == node && disturbance.from <= from &&
        disturbance.until >= until)
      return &disturbance;
  }
  return nullptr;
}

bool Timeline::lost_servers(WallTime from, WallTime until) const {
  return std::any_of(
      evidence_.disturbances.begin(), evidence_.disturbances.end(), [&](const auto& disturbance) {
        return disturbance.effect != Disturbance::Effect::monitoring_unusable &&
               disturbance.effect != Disturbance::Effect::host_unreachable &&
               disturbance.from <= until && disturbance.until >= from;
      });
}

base::nanoseconds Timeline::notice_time() const {
  return plan().policy.gates.max_sample_age + kClockTolerance;
}

std::string clock_time(WallTime time) {
  // 2026-12-22T12:18:10.894233Z
  return base::format_time(std::chrono::floor<std::chrono::milliseconds>(time)).substr(11, 12);
}

}  // namespace verify
