// SPDX-License-Identifier: Apache-2.0
#include "actions/target_test.h"

#include "base/log.h"
#include "checks/feature_flags.h"
#include "config/read_config.h"
#include "findings/acceptances.h"
#include "findings/not_checked.h"
#include "nats/version.h"
#include "parity/test_target.h"

#include <algorithm>
#include <condition_variable>
#include <mutex>

#include <fmt/format.h>

namespace actions {

namespace {

// Returns the version that a member runs if the target is newer, or else an empty string. A downgrade is
// not tested, because it must always be possible, and a difference may be its very purpose.
std::string older_version_of(const plan::Plan& plan,
                             const cluster::Snapshot& now,
                             const plan::Node& node) {
  const auto* sample = now.find(node.name);
  if (sample == nullptr || !sample->varz || !plan.is_selected(node.name)) return {};
  const auto running = nats::Version::parse(sample->varz->version);
  const auto target = nats::Version::parse(plan.release.version);
  return running && target && *running < *target ? sample->varz->version : "";
}

// Prefers the member that the temporary node copies, so that both use the same host.
const plan::Node* choose_member(const plan::Plan& plan,
                                const cluster::Snapshot& now,
                                const playbook::Step& staging) {
  const plan::Node* chosen = nullptr;
  for (const auto& node : plan.nodes) {
    const bool is_staged = staging.node.empty() || staging.node == node.name;
    if (!is_staged || older_version_of(plan, now, node).empty()) continue;
    if (chosen == nullptr || (plan.temp_node && plan.temp_node->copy_from == node.name))
      chosen = &node;
  }
  return chosen;
}

std::vector<std::string> accepted_operations(const findings::Acceptances& accepted) {
  std::vector<std::string> names;
  const auto prefix = parity::kTargetDiffers.id + ":";
  for (const auto& entry : accepted.entries) {
    if (entry.starts_with(prefix)) names.push_back(entry.substr(prefix.size()));
  }
  return names;
}

// No step of a member finishes before the test has ended, and a note says if that was incomplete.
bool has_passed_before(const Context& context, const std::set<std::string>& done) {
  const auto is_done = [&](const playbook::Step& step) {
    return step.is_of_member() && done.contains(step.id);
  };
  const auto notes = findings::with_id(*context.found, findings::kNotChecked.id);
  return std::ranges::any_of(context.steps->list, is_done) &&
         !std::ranges::contains(notes, "", &findings::Finding::subject);
}

// Notes the feature flags that change with the target, and returns what that would break.
findings::Findings compare_feature_flags(Context& context, const base::Json& target_varz) {
  const auto defaults = checks::feature_flags_in(target_varz);
  findings::Findings found;
  checks::FeatureFlags all;
  for (const auto& node : context.plan.nodes) {
    if (defaults.empty() || !context.plan.is_selected(node.name)) continue;
    const auto varz = context.poller.request(node.name, cluster::MonitoringEndpoint::varz, {});
    if (!varz || checks::feature_flags_in(*varz) == defaults) continue;
    const auto config = config::read_server_config(node);
    if (!config) continue;
    const auto changed =
        checks::find_changed_flags(checks::feature_flags_in(*varz), defaults, *config);
    all.insert_range(changed);
    if (found.empty()) found = checks::check_changed_flags(changed, *config);
  }
  for (const auto& [name, is_on] : all) {
    context.add_note(fmt::format("{} turns {} the feature flag {}",
                                 context.plan.release.version,
                                 is_on ? "on" : "off",
                                 name));
  }
  return found;
}

}  // namespace

struct TargetTest::Progress {
  platform::TestReleases releases;
  parity::Report report;  // belongs to the thread until it is done
  std::mutex mutex;       // protects `is_done`
  std::condition_variable_any changed;
  bool is_done = false;
  std::optional<findings::Findings> found;  // once they are recorded
  std::optional<base::Thread> thread;
};

TargetTest::TargetTest() = default;
TargetTest::~TargetTest() = default;

void TargetTest::start(const Context& context, const playbook::Step& staging) {
  const auto& plan = context.plan;
  const auto& accepted = plan.policy.accept;
  if (accepted.covers(parity::kTargetDiffers.id) && accepted.covers(parity::kTargetCrashed.id))
    return;
  auto now = context.poller.cached();
  if (std::ranges::none_of(now.nodes,
                           [](const auto& node) { return node.second.varz.has_value(); }))
    now = context.poller.fetch();
  const auto* member = choose_member(plan, now, staging);
  if (member == nullptr || !context.executors.contains(member->name)) return;

  progress_ = std::make_unique<Progress>();
  progress_->releases = {older_version_of(plan, now, *member), plan.release.version};
  auto test = parity::prepare_test(
      *context.executors.at(member->name),
      *member,
      {progress_->releases, parity::find_usage(now), accepted_operations(accepted)});
  progress_->thread.emplace([&progress = *progress_, test](const std::stop_token& stop) {
    const base::WaitScope scope({.stop = stop});
    progress.report = test();
    const std::lock_guard lock(progress.mutex);
    progress.is_done = true;
    progress.changed.notify_all();
  });
}

base::Result<void> TargetTest::guard(Context& context, const std::set<std::string>& done) {
  if (context.steps == nullptr || context.step.is_undo()) return {};
  const auto& steps = context.steps->list;
  const auto staging = std::ranges::find_if(steps, [](const playbook::Step& step) {
    return step.type().effect == playbook::Effect::stages_release;
  });
  const auto current = std::ranges::find(steps, context.step.id, &playbook::Step::id);
  if (current == steps.end() || current <= staging) return {};
  if (!std::exchange(has_begun_, true) && !has_passed_before(context, done))
    start(context, *staging);
  if (!progress_ || !context.step.is_of_member()) return {};

  const auto& [running, target] = progress_->releases;
  const base::Wait wait{
      .progress = fmt::format("comparing {} with {} on test servers", target, running),
      .interval = {}};
  const auto has_ended = [&] {
    std::unique_lock lock(progress_->mutex);
    const auto deadline = context.clock.now() + base::milliseconds(250);
    context.clock.wait_on(
        progress_->changed, lock, context.stop, deadline, [&] { return progress_->is_done; });
    return progress_->is_done;
  };
  TRY(context.wait_until(wait, has_ended));
  const auto& report = progress_->report;
  auto& found = progress_->found;
  if (!found) {
    found = parity::findings_of(report, progress_->releases);
    if (found->empty() && report.compared > 0) {
      context.add_note(fmt::format(
          "{} gave the same results as {} in {} tests", target, running, report.compared));
    }
    findings::append(*found, compare_feature_flags(context, report.target_varz));
    if (!found->empty()) context.run.record_findings(*found);
  }
  return findings::refusal(*found, context.plan.policy.accept);
}

bool is_untried_target(const plan::Plan& plan,
                       const cluster::Snapshot& now,
                       const std::string& version) {
  return version == plan.release.version &&
         std::ranges::any_of(plan.nodes, [&](const plan::Node& node) {
           return !older_version_of(plan, now, node).empty();
         });
}

findings::Finding temp_node_crash(const std::string& version, const std::string& what) {
  return parity::kTargetCrashed.at({},
                                   fmt::format("The temporary node ran {}, and {}.", version, what),
                                   "Choose a different release.");
}

}  // namespace actions
