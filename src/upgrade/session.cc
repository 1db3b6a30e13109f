// SPDX-License-Identifier: Apache-2.0
#include "upgrade/session.h"

#include "cluster/snapshot_summary.h"
#include "gates/conditions.h"
#include "output/console.h"
#include "plan/plan_reader.h"
#include "platform/platform.h"
#include "platform/required_programs.h"
#include "playbook/playbook_reader.h"
#include "release/complete_releases.h"
#include "upgrade/acceptance.h"

namespace upgrade {

namespace {

void print_problems(const base::Problems& problems) {
  for (const auto& problem : problems)
    std::fprintf(stderr, "%s\n", output::for_terminal(problem.text()).c_str());
}

// Command line options override the plan. A login method replaces the plan's method; the two are
// never combined.
void override_auth(plan::Auth& auth, const plan::Auth& options) {
  const bool logs_in = !options.context.empty() || !options.user.empty() ||
                       !options.creds.empty() || !options.nkey.empty();
  if (logs_in) {
    auto tls = auth;
    auth = options;
    auth.ca = tls.ca;
    auth.cert = tls.cert;
    auth.key = tls.key;
  }
  if (!options.ca.empty()) auth.ca = options.ca;
  if (!options.cert.empty()) auth.cert = options.cert;
  if (!options.key.empty()) auth.key = options.key;
}

}  // namespace

Session::Session(const Settings& options, plan::Plan initial_plan)
    : settings(options), clock(base::system_clock()), plan(std::move(initial_plan)) {
  override_auth(plan.auth, settings.auth);
  if (!settings.system.empty()) {
    if (!plan.system_auth) plan.system_auth.emplace();
    override_auth(*plan.system_auth, settings.system);
  }
  for (const auto& entry : settings.accept.entries)
    plan.policy.accept.add(entry);
  poller = std::make_unique<cluster::Poller>(*clock, cluster::system_settings(plan));
  for (const auto& node : plan.nodes) {
    executors[node.name] = platform::make_executor(node);
    poller->add(node);
  }
  for (const auto& node : plan.excluded_nodes)
    poller->add(node);
  if (!plan.temp_node) return;
  const auto& temp = plan.temp_node->node;
  executors[temp.name] = platform::make_executor(temp);
  poller->add(temp);
}

plan::ClusterView Session::view() {
  return cluster::observe(plan, poller->poll_now());
}

bool Session::complete_releases() {
  const auto found =
      release::complete_releases(plan, poller->latest(), executors, download_options());
  for (const auto& finding : found)
    output::print_error(findings::to_line(finding));
  return found.empty();
}

release::DownloadOptions download_options() {
  return {.on_progress = [](const std::string& text) { output::print_error(text); }};
}

std::vector<std::string> Session::servers() const {
  std::vector<std::string> names;
  for (const auto& node : plan.nodes)
    names.push_back(node.name);
  if (plan.temp_node) names.push_back(plan.temp_node->node.name);
  return names;
}

std::unique_ptr<Session> Session::open(const Settings& settings,
                                       const std::string& plan_file,
                                       Needs needs) {
  base::Problems problems;
  auto plan = plan::read_plan(plan_file, problems);
  if (!plan) {
    print_problems(problems);
    return nullptr;
  }
  if (!has_known_ids(plan->policy.accept, plan_file + ": policy.accept")) return nullptr;
  if (needs == Needs::executors && !has_required_programs(*plan)) return nullptr;
  return std::make_unique<Session>(settings, *std::move(plan));
}

bool has_required_programs(const plan::Plan& plan) {
  const auto found = platform::find_required_programs(plan);
  if (!found) output::print_error(found.error().what);
  return static_cast<bool>(found);
}

std::optional<playbook::Playbook> load_playbook(const plan::Plan& plan,
                                                const std::string& name_override) {
  base::Problems problems;
  auto playbook =
      playbook::load_playbook(name_override.empty() ? plan.policy.playbook : name_override,
                              gates::condition_words(),
                              problems);
  if (!playbook) print_problems(problems);
  return playbook;
}

}  // namespace upgrade
