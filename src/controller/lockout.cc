// SPDX-License-Identifier: Apache-2.0
#include "controller/lockout.h"

#include "findings/acceptances.h"

#include <algorithm>

namespace controller {

namespace {

// Limits the size of the annotation. Others count for as long as an unchanged server has them.
constexpr std::size_t kMaxApplications = 100;

bool rejects(const cluster::Logins& server, const std::string& application) {
  return std::ranges::any_of(server.rejected,
                             [&](const auto& one) { return one.second == application; });
}

bool is_accepted_again(const History::Baseline& baseline,
                       const LoginsByPod& logins,
                       const std::string& application,
                       const std::string& pod) {
  return logins.contains(pod) && std::ranges::any_of(logins, [&](const auto& entry) {
           const auto& other = entry.second;
           return other.accepted.contains(application) &&
                  (other.config_loaded >= logins.at(pod).config_loaded ||
                   (other.config_loaded > baseline.config_loaded && rejects(other, application)));
         });
}

void add_lockouts(Workload& workload, const LoginsByPod& logins) {
  auto& history = workload.history;
  const auto& baseline = *history.baseline;
  const auto any_unchanged = [&](const auto& predicate) {
    return std::ranges::any_of(logins, [&](const auto& entry) {
      return entry.second.config_loaded <= baseline.config_loaded && predicate(entry.second);
    });
  };
  for (const auto& [pod, server] : logins) {
    if (server.config_loaded <= baseline.config_loaded) continue;
    for (const auto& rejected : server.rejected) {
      const auto& application = rejected.second;
      const bool was_connected =
          baseline.applications.contains(application) ||
          any_unchanged([&](const auto& other) { return other.accepted.contains(application); });
      // An instance that an unchanged server rejects too, and none has, has wrong credentials of its own.
      if (!was_connected || is_accepted_again(baseline, logins, application, pod) ||
          any_unchanged([&](const auto& other) {
            return other.rejected.contains(rejected.first) &&
                   !other.connected.contains(rejected.first);
          }))
        continue;
      if (!history.lockout) history.lockout = {workload.inputs};
      if (history.lockout->applications.size() < kMaxApplications)
        history.lockout->applications[application].insert(pod);
    }
  }
}

void remove_ended_lockouts(Workload& workload, const LoginsByPod& logins) {
  auto& lockout = workload.history.lockout;
  const auto baseline = workload.history.baseline.value_or(History::Baseline());
  for (auto& entry : lockout->applications) {
    std::erase_if(entry.second, [&](const std::string& pod) {
      return !workload.set.has_pod(pod) || is_accepted_again(baseline, logins, entry.first, pod);
    });
  }
  std::erase_if(lockout->applications, [](const auto& entry) { return entry.second.empty(); });
  if (lockout->applications.empty() ||
      (find_lockout_causes(workload).empty() && !workload.has_pending_change()))
    lockout.reset();
}

// The first baseline has only the inputs that the servers are known to run.
History::Baseline make_baseline(const Workload& workload, const LoginsByPod& logins) {
  History::Baseline baseline{workload.inputs};
  if (workload.has_new_files) baseline.inputs.files.clear();
  if (workload.has_pending_change()) baseline.inputs.access.clear();
  if (!workload.outdated_pods().empty()) baseline.inputs.container.clear();
  for (const auto& [pod, server] : logins)
    baseline.config_loaded = std::max(baseline.config_loaded, server.config_loaded);
  return baseline;
}

}  // namespace

bool accepts_lockout(const Workload& workload) {
  return findings::Acceptances{platform::accepted_risks(workload.set)}.covers(
      plan::kConfigChangeRisk, "authorization");
}

std::vector<std::string> find_lockout_causes(const Workload& workload) {
  const auto& history = workload.history;
  if (!history.lockout || !history.baseline) return {};
  const auto& good = history.baseline->inputs;
  auto bad = history.lockout->inputs;
  if (!good.access.empty() && good.access != bad.access) {
    if (good.access == workload.inputs.access) return {};
    if (!changed_objects(good.files, bad.files).empty() ||
        !changed_objects(good.variables, bad.variables).empty())
      bad.container = good.container;
  }
  const auto changed = changed_objects(good, workload.inputs);
  auto causes = changed_objects(good, bad);
  std::erase_if(causes,
                [&](const auto& object) { return !std::ranges::contains(changed, object); });
  return causes.empty() && good.access != bad.access ? changed : causes;
}

void track_applications(Workload& workload, const LoginsByPod& logins) {
  auto& history = workload.history;
  const bool had_lockout = history.lockout.has_value();
  if (history.baseline && history.baseline->inputs != workload.inputs)
    add_lockouts(workload, logins);
  if (history.lockout) remove_ended_lockouts(workload, logins);
  if (accepts_lockout(workload)) history.lockout.reset();
  if (accepts_lockout(workload) || (history.last_good_revision == workload.set.revision &&
                                    !workload.has_pending_change() && !workload.record))
    history.last_good_revision.clear();
  // The lockout is what stopped the last run.
  if (had_lockout && !history.lockout) {
    history.stop.reset();
    workload.status.run_revision.clear();
  }
  if (logins.empty()) return;

  const bool is_settled = !history.lockout && !workload.has_pending_change() &&
                          std::ranges::all_of(workload.pods, [&](const platform::Pod& pod) {
                            return logins.contains(pod.name);
                          });
  if (is_settled || !history.baseline) history.baseline = make_baseline(workload, logins);
  auto& baseline = *history.baseline;
  for (const auto& [pod, server] : logins) {
    if (server.config_loaded > baseline.config_loaded) continue;
    for (const auto& application : server.accepted) {
      if (baseline.applications.size() < kMaxApplications)
        baseline.applications.insert(application);
    }
  }
}

}  // namespace controller
