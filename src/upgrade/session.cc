// SPDX-License-Identifier: Apache-2.0
#include "upgrade/session.h"

#include "cluster/snapshot_summary.h"
#include "gates/conditions.h"
#include "output/console.h"
#include "platform/platform.h"
#include "platform/required_tools.h"
#include "playbook/playbook_reader.h"
#include "release/complete_releases.h"
#include "upgrade/operations/operation.h"

#include <fmt/core.h>

namespace upgrade {

namespace {

// Command-line options override the plan. An authentication method replaces the plan's method; the
// two are never combined.
void override_auth(plan::Auth& auth, const plan::Auth& options) {
  const bool logs_in = !options.context.empty() || !options.user.empty() ||
                       !options.creds.empty() || !options.nkey.empty();
  if (logs_in) {
    auto tls = auth;
    auth = options;
    auth.ca = tls.ca;
    auth.cert = tls.cert;
    auth.key = tls.key;
    auth.tls_name = tls.tls_name;
  }
  if (!options.tls_name.empty()) auth.tls_name = options.tls_name;
  if (!options.ca.empty()) auth.ca = options.ca;
  if (!options.cert.empty()) auth.cert = options.cert;
  if (!options.key.empty()) auth.key = options.key;
}

}  // namespace

Session::Session(const Settings& options, plan::Plan initial_plan)
    : settings(options), clock(&base::current_clock()), plan(std::move(initial_plan)) {
  override_auth(plan.auth, settings.auth);
  if (!settings.system.empty()) {
    if (!plan.system_auth) plan.system_auth.emplace();
    override_auth(*plan.system_auth, settings.system);
  }
  plan.policy.accept.add_all(settings.accept.entries);

  const auto& tls = plan.auth.empty() && plan.system_auth ? *plan.system_auth : plan.auth;
  poller = std::make_shared<cluster::Poller>(*clock, cluster::system_settings(plan), tls);
  poller->keep_samples_for(
      std::min<base::nanoseconds>(plan.policy.gates.stable_for, std::chrono::minutes(1)));

  for (const auto& node : plan.nodes) {
    executors[node.name] = platform::make_executor(node);
    poller->add(node);
  }
  for (const auto& node : plan.excluded_nodes)
    poller->add(node);
  operation_for(plan.policy.playbook).prepare_session(*this);

  if (!plan.temp_node) return;
  const auto& temp = plan.temp_node->node;
  executors[temp.name] = platform::make_executor(temp);
  poller->add(temp);
}

Session Session::with(plan::Plan variant) const {
  auto other = *this;
  other.plan = std::move(variant);
  return other;
}

plan::ClusterView Session::view() {
  return cluster::observe(plan, poller->fetch());
}

bool Session::complete_releases() {
  const auto found =
      release::complete_releases(plan, poller->cached(), executors, download_options());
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

OpenedSession open_session(const Settings& settings, const PlanSource& source, Needs needs) {
  auto wanted = source;
  if (needs == Needs::monitoring) wanted.purpose = discover::Purpose::status;
  auto loaded = load_plan(settings, wanted);
  if (!loaded.plan) return {.exit_code = loaded.exit_code};
  if (needs == Needs::executors && !has_required_tools(*loaded.plan))
    return {.exit_code = run::kUsageError};
  auto session = std::make_unique<Session>(settings, *std::move(loaded.plan));
  session->found_down = std::move(loaded.down);
  session->source = source;
  session->has_plan_file = source.is_file() || !source.save.empty() || source.of_run;
  return {.session = std::move(session)};
}

bool has_required_tools(const plan::Plan& plan) {
  const auto found = platform::check_required_tools(plan);
  if (!found) output::print_error(found.error().what);
  return static_cast<bool>(found);
}

std::optional<playbook::Playbook> load_playbook(const plan::Plan& plan) {
  base::Problems problems;
  auto playbook = playbook::load_playbook(plan.policy.playbook, gates::condition_words(), problems);
  if (!playbook) print_problems(problems);
  return playbook;
}

std::optional<playbook::Playbook> load_playbook(const Session& session) {
  auto playbook = load_playbook(session.plan);
  if (!playbook) return playbook;
  const auto prepared = operation_for(playbook->name).prepare_playbook(*playbook, session);
  if (prepared) return playbook;
  output::print_error(prepared.error().what);
  return std::nullopt;
}

}  // namespace upgrade
