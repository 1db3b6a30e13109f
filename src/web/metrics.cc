// SPDX-License-Identifier: Apache-2.0
#include "web/metrics.h"

#include "web/headline.h"

#include <algorithm>
#include <chrono>
#include <string_view>
#include <vector>

#include <fmt/format.h>

namespace web {

namespace {

std::string label(std::string_view name, std::string_view value) {
  auto text = fmt::format("{}=\"", name);
  for (const char c : value) {
    if (c == '\\' || c == '"' || c == '\n') text += '\\';
    text += c == '\n' ? 'n' : c;
  }
  return text + '"';
}

// Writes gauges. Each value has the label `cluster`.
class Gauges {
 public:
  explicit Gauges(const std::string& cluster) : cluster_(label("cluster", cluster)) {}

  Gauges& begin(std::string_view name, std::string_view help) {
    name_ = fmt::format("natsctl_{}", name);
    text_ += fmt::format("# HELP {0} {1}\n# TYPE {0} gauge\n", name_, help);
    return *this;
  }

  template <class Number>
  void add(Number value, const std::vector<std::string>& labels = {}) {
    text_ += name_ + "{" + cluster_;
    for (const auto& more : labels)
      text_ += "," + more;
    text_ += fmt::format("}} {:d}\n", value);
  }

  const std::string& text() const { return text_; }

 private:
  std::string cluster_;
  std::string name_;
  std::string text_;
};

void add_node_gauges(Gauges& gauges, const PageState& page) {
  cluster::ServerStatuses statuses = page.progress.statuses;
  if (!page.state().has_temp_node()) statuses.erase(page.progress.temp_node);
  gauges.begin("node_info",
               "Version that the node is running. Absent while the node is not responding.");
  for (const auto& [node, status] : statuses) {
    if (!status.version.empty())
      gauges.add(1, {label("node", node), label("version", status.version)});
  }
  gauges.begin("node_healthy", "Whether the node passes its health check.");
  for (const auto& [node, status] : statuses)
    gauges.add(status.health == cluster::Health::healthy, {label("node", node)});
  gauges.begin("node_clients", "Number of client connections on the node.");
  for (const auto& [node, status] : statuses)
    gauges.add(status.clients, {label("node", node)});
}

}  // namespace

std::string metrics_text(const PageState& page) {
  const auto& state = page.state();
  if (state.run.empty()) return {};

  Gauges gauges(state.cluster);
  gauges.begin("run_info", "Run ID, target version and playbook.")
      .add(1,
           {label("run", run::path_id_of(state.run)),
            label("release", run::target_of(state)),
            label("playbook", state.playbook)});

  gauges.begin("run_state", "1 for the run's current state, 0 for all other states.");
  const auto status = kStatusNames.at(static_cast<std::size_t>(status_of(page)));
  for (const auto name : kStatusNames)
    gauges.add(name == status, {label("state", name)});
  gauges.begin("run_start_time_seconds", "Start time of the run, in seconds since the Unix epoch.")
      .add(std::chrono::floor<std::chrono::seconds>(run::start_of(state).time_since_epoch())
               .count());

  const auto hops = run::hops_of(state);
  gauges.begin("run_hops", "Total number of releases on the run's path.").add(hops.size());
  gauges.begin("run_hops_done", "Number of completed hops.")
      .add(std::ranges::count_if(
          hops, [](const auto& hop) { return hop.state != nullptr && hop.state->succeeded(); }));
  const auto steps = state.steps.list.size();
  gauges.begin("run_steps", "Total number of steps in the current hop.").add(steps);
  gauges.begin("run_steps_done", "Number of completed steps.")
      .add(steps - state.remaining_steps().size());
  const auto [changed, members] = count_changed_members(state);
  gauges.begin("run_nodes", "Total number of nodes that the current hop changes.").add(members);
  gauges.begin("run_nodes_done", "Number of completed nodes.").add(changed);
  add_node_gauges(gauges, page);
  return gauges.text();
}

}  // namespace web
