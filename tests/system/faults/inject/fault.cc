// SPDX-License-Identifier: Apache-2.0
#include "tests/system/faults/inject/fault.h"

#include "base/text.h"
#include "playbook/action_type.h"
#include "tests/system/faults/inject/fault_kinds.h"

#include <algorithm>
#include <random>

#include <fmt/format.h>

namespace faults {

namespace {

// Reaches the records within a step and between two steps, such as waits and recoveries.
constexpr std::size_t kMaxLaterRecords = 3;

// Whether the node of the step may be down while the step is in progress.
bool is_down_during(const playbook::Step& step) {
  const auto& type = playbook::action_type(step.action);
  return !type.concerns_temp_node() && (type.stops_server() || type.restarts_member() ||
                                        type.effect == playbook::Effect::selects_release);
}

bool cuts_gateways(const FaultKind& kind) {
  return kind.effect == verify::Disturbance::Effect::gateways_cut;
}

class Draw {
 public:
  Draw(std::uint64_t seed, const plan::Plan& plan, playbook::Steps steps)
      : random_(seed), plan_(plan), steps_(std::move(steps)) {
    // The order of the nodes depends on elections in the sandbox, and a seed must not.
    std::sort(steps_.list.begin(), steps_.list.end(), [](const auto& a, const auto& b) {
      return a.id < b.id;
    });
  }

  std::vector<Fault> faults() {
    std::vector<Fault> result;
    // The order of the groups makes the disturbed node known to the later faults.
    for (const auto group : {Group::server, Group::release, Group::natsctl}) {
      if (!result.empty() && number_below(2) == 0) continue;
      if (auto fault = fault_of(group)) result.push_back(*std::move(fault));
    }
    return result;
  }

 private:
  // Not a standard distribution: their results differ between standard libraries.
  std::size_t number_below(std::size_t limit) { return random_() % limit; }

  template <class List>
  const auto& one_of(const List& list) {
    return list[number_below(list.size())];
  }

  std::optional<Fault> fault_of(Group group) {
    std::vector<const FaultKind*> kinds;
    for (const auto& kind : fault_kinds()) {
      if (kind.group == group && (!cuts_gateways(kind) || plan_.clusters().size() > 1))
        kinds.push_back(&kind);
    }
    Fault fault{.kind = std::string(one_of(kinds)->name)};
    const auto& step = steps_.list[number_below(steps_.list.size())];
    fault.event = number_below(2) == 0 ? run::StepStarted::kName : run::StepFinished::kName;
    fault.step = step.id;
    if (find_kind(fault.kind).begins_at_any_record)
      fault.later_records = number_below(kMaxLaterRecords + 1);
    if (cuts_gateways(find_kind(fault.kind))) return fault;
    if (group == Group::natsctl && !find_kind(fault.kind).effect) return fault;
    // The victim may be the step's own server, unless natsctl is replacing its process.
    fault.node = another_node(group == Group::server && is_down_during(step) ? step.node : "");
    if (fault.node.empty()) return std::nullopt;
    if (group == Group::release) {
      fault.event = run::RunStarted::kName;
      fault.step.clear();
    }
    return group == Group::server && !is_tolerated(fault.node, step) ? std::nullopt
                                                                     : std::optional(fault);
  }

  // Returns whether the cluster has another server if this one fails during the step.
  bool is_tolerated(const std::string& node, const playbook::Step& step) const {
    const auto& list = steps_.list;
    const bool has_temp_node = std::any_of(list.begin(), list.end(), [](const auto& one) {
      return playbook::action_type(one.action).adds_temp_node();
    });
    const auto servers =
        plan_.nodes_of_cluster(plan_.cluster_of(node)).size() + (has_temp_node ? 1U : 0U);
    return servers > (is_down_during(step) ? 2U : 1U);
  }

  // Returns a member that no fault affects yet, and that is not `excluded`; empty if there is none.
  std::string another_node(const std::string& excluded) {
    std::vector<std::string> names;
    for (const auto& node : plan_.nodes) {
      const bool used = std::find(used_.begin(), used_.end(), node.name) != used_.end();
      if (node.name != excluded && !used) names.push_back(node.name);
    }
    if (names.empty()) return {};
    used_.push_back(one_of(names));
    return used_.back();
  }

  std::mt19937_64 random_;
  const plan::Plan& plan_;
  playbook::Steps steps_;
  std::vector<std::string> used_;
};

}  // namespace

std::string Fault::text() const {
  return fmt::format("{}{} {} {}{}",
                     kind,
                     node.empty() ? "" : " " + node,
                     later_records == 0 ? "at" : base::count_of(later_records, "record") + " after",
                     event,
                     step.empty() ? "" : " " + step);
}

std::vector<Fault> draw_faults(std::uint64_t seed,
                               const plan::Plan& plan,
                               const playbook::Steps& steps) {
  if (steps.list.empty()) return {};
  return Draw(seed, plan, steps).faults();
}

}  // namespace faults
