// SPDX-License-Identifier: Apache-2.0
#include "controller/metrics.h"

#include <fmt/format.h>

namespace controller {

namespace {

class Metric {
 public:
  Metric(std::string_view name, std::string_view type, std::string_view help)
      : name_(fmt::format("natsctl_controller_{}", name)),
        text_(fmt::format("# HELP {0} {1}\n# TYPE {0} {2}\n", name_, help, type)) {}

  // The labels hold only Kubernetes object names, which need no escaping.
  Metric& add(std::int64_t value, const std::string& labels = {}) {
    text_ += fmt::format("{}{} {}\n", name_, labels.empty() ? "" : "{" + labels + "}", value);
    return *this;
  }

  const std::string& text() const { return text_; }

 private:
  std::string name_;
  std::string text_;
};

std::int64_t to_timestamp(base::WallTime time) {
  return std::chrono::floor<std::chrono::seconds>(time).time_since_epoch().count();
}

}  // namespace

std::string to_metrics(const View& view) {
  Metric states("state", "gauge", "1 for the StatefulSet's current state, 0 for all other states.");
  Metric outdated(
      "outdated_pods", "gauge", "Number of Pods with an outdated template or variables.");
  Metric unprepared(
      "unprepared_disruptions_total", "counter", "Pods evicted or deleted without being drained.");
  Metric expiry("certificate_expiry_timestamp_seconds",
                "gauge",
                "When the first of the certificates that a server has loaded expires.");
  for (const auto& workload : view.workloads) {
    const auto& name = workload.set.name;
    const auto set = fmt::format("statefulset=\"{}\"", name);
    for (const auto state : platform::kControllerStates)
      states.add(state == name_of(workload.status.state) ? 1 : 0,
                 fmt::format("{},state=\"{}\"", set, state));
    outdated.add(std::ssize(workload.outdated_pods()), set);
    unprepared.add(view.unprepared.contains(name) ? view.unprepared.at(name) : 0, set);
    for (const auto& pod : workload.pods) {
      const auto server = workload.history.servers.find(pod.name);
      if (pod.running && server != workload.history.servers.end() && server->second.expiry)
        expiry.add(to_timestamp(*server->second.expiry),
                   fmt::format("{},server=\"{}\"", set, pod.name));
    }
  }
  return states.text() + outdated.text() + unprepared.text() + expiry.text() +
         Metric("leader", "gauge", "1 on the replica that runs rollouts and drains.")
             .add(view.is_leader ? 1 : 0)
             .text() +
         Metric("webhook_unreachable",
                "gauge",
                "1 on the leader while the API server does not call the webhook.")
             .add(view.is_webhook_unreachable ? 1 : 0)
             .text() +
         Metric("reconcile_errors_total",
                "counter",
                "Passes that could not read or write a StatefulSet.")
             .add(view.failed_passes)
             .text() +
         Metric("last_successful_reconcile_timestamp_seconds",
                "gauge",
                "When the last pass without an error ended.")
             .add(to_timestamp(view.last_success))
             .text();
}

}  // namespace controller
