// SPDX-License-Identifier: Apache-2.0
#include "upgrade/runbook.h"

#include "actions/action_table.h"
#include "cluster/snapshot_summary.h"
#include "platform/runbook.h"
#include "playbook/runbook.h"
#include "run/ways_out.h"
#include "upgrade/release_path.h"

#include <algorithm>

namespace upgrade {

namespace {

// The commands for the temporary node need a plan file.
constexpr const char* kSavedPlan = "natsctl-plan.yaml";

std::string command_that_saves_plan(const Settings& settings) {
  auto arguments = settings.arguments;
  if (const auto command = std::ranges::find(arguments, "runbook"); command != arguments.end())
    *command = "plan";
  arguments.insert(arguments.end(), {"--save", kSavedPlan});
  return run::command_line(settings.state_dir_option(), arguments);
}

}  // namespace

int show_runbook(const Settings& settings, const PlanSource& source) {
  const auto [session, failure] = open_session(settings, source);
  if (!session) return failure;
  const auto playbook = load_playbook(session->plan);
  if (!playbook) return run::kUsageError;
  const auto review = review_cluster(*session, *playbook);
  if (!session->complete_releases()) return run::kRefused;
  auto plan = session->plan;
  for (auto& node : plan.nodes)
    platform::add_launcher(node, *session->executors.at(node.name));
  if (const int exit_code = output::fail_if_interrupted(settings.output)) return exit_code;
  const auto versions = versions_of(review.path);
  const bool needs_saving = !session->has_plan_file;
  if (needs_saving) plan.file = kSavedPlan;
  const auto commands = [&](const playbook::Step& step) {
    auto lines = actions::find_action(step.action)->manual_commands(plan, step);
    if (step.type().adds_temp_node() && needs_saving)
      lines.insert(lines.begin(), command_that_saves_plan(settings));
    return lines;
  };
  const auto request = [](const plan::Node& node, const std::string& path) {
    return platform::make_runbook(node, {})->request(path);
  };
  output::print(playbook::to_runbook({.plan = plan,
                                      .playbook = *playbook,
                                      .view = cluster::observe(plan, review.now),
                                      .preview = review.preview,
                                      .findings = review.findings,
                                      .later_releases = {versions.begin() + 1, versions.end()},
                                      .commands = commands,
                                      .request = request,
                                      .service_name = platform::service_name}));
  return run::kSuccess;
}

}  // namespace upgrade
