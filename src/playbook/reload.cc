// SPDX-License-Identifier: Apache-2.0
#include "playbook/reload.h"

#include "base/first_few.h"
#include "base/text.h"

#include <algorithm>
#include <iterator>

namespace playbook {

namespace {

// Stored as arguments of the preflight step, because every run has one.
constexpr const char* kSourcePath = "config";
constexpr const char* kRestoredChange = "restores";
constexpr const char* kChangeId = "change";

const Step* find_step_with_source(const Steps& steps) {
  const auto at = std::ranges::find_if(steps.list, [](const Step& step) {
    return step.action == kPreflight && step.args.contains(kSourcePath);
  });
  return at == steps.list.end() ? nullptr : &*at;
}

}  // namespace

void add_file_source(Playbook& playbook, const FileSource& source) {
  for (auto& phase : playbook.phases) {
    std::erase_if(phase.steps, [&](const StepTemplate& step) {
      return source.empty() && step.action == "install-config";
    });
    for (auto& step : phase.steps) {
      if (step.action != kPreflight) continue;
      step.args[kSourcePath] = source.path;
      if (!source.restores.empty()) step.args[kRestoredChange] = source.restores;
      if (!source.empty()) step.args[kChangeId] = source.change;
    }
  }
  if (source.empty())
    std::erase_if(playbook.recover,
                  [](const auto& step) { return !step.type().restarts_member(); });
  std::erase_if(playbook.phases, [](const Phase& phase) { return phase.steps.empty(); });
}

FileSource file_source_of(const Steps& steps) {
  const auto* step = find_step_with_source(steps);
  if (step == nullptr) return {};
  return {step->argument(kSourcePath), step->argument(kRestoredChange), step->argument(kChangeId)};
}

bool restores_files(const Playbook& playbook) {
  return std::ranges::any_of(playbook.phases, [](const Phase& phase) {
    return std::ranges::any_of(
        phase.steps, [](const StepTemplate& step) { return step.args.contains(kRestoredChange); });
  });
}

std::vector<std::string> nodes_of_step(const Step& step) {
  if (!step.node.empty()) return {step.node};
  auto nodes = base::split(step.argument(kNodes), ',');
  std::erase(nodes, "");
  return nodes;
}

std::vector<std::string> reloaded_nodes(const Steps& steps) {
  std::vector<std::string> nodes;
  for (const auto& step : steps.list) {
    if (step.action == kReloadConfig)
      std::ranges::copy(nodes_of_step(step), std::back_inserter(nodes));
  }
  return nodes;
}

bool reloads_together(const Steps& steps) {
  return std::ranges::any_of(steps.list, [](const Step& step) {
    return step.action == kReloadConfig && step.node.empty();
  });
}

std::vector<std::string> nodes_with_new_config(const Steps& steps,
                                               const std::set<std::string>& done) {
  auto nodes = reloads_together(steps) ? reloaded_nodes(steps) : members_of(steps);
  std::erase_if(nodes, [&](const std::string& node) {
    return std::ranges::any_of(steps.list, [&](const Step& step) {
      const bool loads = step.action == kReloadConfig || step.type().restarts_member();
      return loads && (step.node.empty() || step.node == node) && !done.contains(step.id);
    });
  });
  return nodes;
}

std::string describe_stopped_reload(const Steps& steps, const std::set<std::string>& done) {
  constexpr std::size_t kMaxNames = 4;
  const auto nodes = nodes_with_new_config(steps, done);
  return "The change has been applied to " +
         (nodes.empty() ? "none of the servers" : base::first_few(nodes, kMaxNames)) + "." +
         (file_source_of(steps).empty()
              ? " Your edited files remain on disk and take effect when each server next starts."
              : "");
}

}  // namespace playbook
