// SPDX-License-Identifier: Apache-2.0
#include "commands/session.h"

#include "cluster/snapshot_summary.h"
#include "commands/known_builds.h"
#include "commands/operations/operation.h"
#include "gates/conditions.h"
#include "nats/version.h"
#include "output/console.h"
#include "platform/platform.h"
#include "platform/required_tools.h"
#include "playbook/playbook_reader.h"
#include "release/complete_releases.h"

#include <fmt/core.h>

namespace commands {

namespace {

std::multiset<nats::Version> running_versions(const Session& session) {
  const auto now = session.poller->fetch();
  std::multiset<nats::Version> versions;
  for (const auto& node : session.plan.nodes) {
    if (const auto version = nats::Version::parse(release::running_version(node, now)))
      versions.insert(*version);
  }
  return versions;
}

// Sets the plan's release to the running one if the plan names none. A restart or reload does the
// same with a plan that was written for an earlier or later upgrade.
void keep_running_release(Session& session) {
  auto& plan = session.plan;
  const auto& source = session.source;
  const auto planned = nats::Version::parse(plan.release.version);
  const bool is_reload = plan.policy.playbook == playbook::kReload;
  const bool is_restart =
      source.playbook == playbook::kRestart && source.is_file() && !source.names_release();
  if (planned && !is_reload && !is_restart) return;

  const auto running = running_versions(session);
  if (running.empty()) return;
  const auto& newest = *running.rbegin();
  if (planned) {
    // The operator may expect a restart with a Pod template, or with --playbook, to install it.
    const bool is_target = is_restart && *planned > newest &&
                           (source.has_playbook_option || platform::uses_pod_template(plan));
    if (*planned == newest || running.count(newest) < plan.nodes.size() || is_target) return;
  }
  plan.release = {
      .version = newest.text(), .binary = {}, .sha256 = {}, .mirror = plan.release.mirror};
}

}  // namespace

Session::Session(const Settings& options, plan::Plan initial_plan, std::shared_ptr<Target> target)
    : target_(std::move(target)),
      settings(options),
      clock(&base::current_clock()),
      plan(std::move(initial_plan)) {
  override_credentials(plan, settings);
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

bool Session::complete_releases(release::ReleaseFor who) {
  const auto found =
      release::complete_releases(plan, poller->fetch(), executors, download_options(), who);
  for (const auto& finding : found)
    output::print_error(findings::to_line(finding));
  return found.empty();
}

void Session::mention_missing() const {
  for (const auto& finding : to_findings(missing))
    output::print_error(finding.subject + ": " + finding.what);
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
  auto target = source.target;
  if (needs == Needs::executors && !target) {
    target = Target::resolve(*loaded.plan);
    target->add_commands(*loaded.plan, {source.maintenance.run_local});
  }
  auto session = std::make_unique<Session>(settings, *std::move(loaded.plan), std::move(target));
  session->found_down = std::move(loaded.down);
  session->missing = std::move(loaded.missing);
  session->departed = std::move(loaded.departed);
  session->source = source;
  session->has_plan_file = (source.is_file() && !source.is_pipe()) || source.of_run;
  session->has_absent_server = loaded.has_absent_server;
  session->origins = std::move(loaded.origins);
  session->is_discovered = loaded.is_discovered;
  session->has_target = loaded.has_target;
  if (needs == Needs::monitoring) return {.session = std::move(session)};

  keep_running_release(*session);
  use_known_builds(*session);
  if (!session->plan.release.version.empty()) return {.session = std::move(session)};
  return {.exit_code = output::fail(settings.output,
                                    run::Reason::not_ready,
                                    "no server responds, and the plan has no release.version; "
                                    "start the servers, or set the version")};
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

}  // namespace commands
