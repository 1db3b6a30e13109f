// SPDX-License-Identifier: Apache-2.0
#include "commands/runbook.h"

#include "actions/action_table.h"
#include "actions/common/manual_commands.h"
#include "checks/stream_plan.h"
#include "cluster/io/stream_access.h"
#include "cluster/replication.h"
#include "cluster/restart_risks.h"
#include "cluster/snapshot_summary.h"
#include "commands/monitoring_proxy.h"
#include "commands/release_path.h"
#include "platform/runbook.h"
#include "playbook/runbook.h"
#include "rules/changes.h"
#include "run/recovery_options.h"

#include <algorithm>

#include <fmt/format.h>

namespace commands {

namespace {

// The commands for the temporary node and for streams need a plan file that lists the nodes. Discovery
// would repeat for each command, and fail while a server is down.
constexpr const char* kSavedPlan = "natsctl-plan.yaml";

std::string command_that_saves_plan(const Settings& settings) {
  auto arguments = run::without_options(settings.arguments, {}, {"--playbook", "--keep-online"});
  if (const auto command = std::ranges::find(arguments, "runbook"); command != arguments.end())
    *command = "discover";
  arguments.insert(arguments.end(), {"--out", kSavedPlan});
  return run::command_line(settings.state_dir_option(), arguments);
}

// Returns the options that later commands need in addition to the plan file. None contains a
// secret.
std::vector<std::string> options_for_later_commands(const Settings& settings) {
  const auto& auth = settings.auth;
  const auto& system = settings.system;
  const std::vector<std::pair<std::string, std::string>> all = {
      {"--state-dir", settings.state_dir_option()},
      {"--context", auth.context},
      {"--user", auth.user},
      {"--password-file", auth.password.file},
      {"--token-file", auth.token.file},
      {"--creds", auth.creds},
      {"--nkey", auth.nkey.file},
      {"--tlsca", auth.ca},
      {"--tlscert", auth.cert},
      {"--tlskey", auth.key},
      {"--tlsname", auth.tls_name},
      {"--system-context", system.context},
      {"--system-user", system.user},
      {"--system-password-file", system.password.file},
      {"--system-creds", system.creds},
      {"--system-nkey", system.nkey.file}};

  std::vector<std::string> words;
  for (const auto& [option, value] : all) {
    if (!value.empty()) words.insert(words.end(), {option, value});
  }
  return words;
}

// Like cluster::needs_upgraded_leader(), but accounts for the planned scale-up of the stream.
bool will_need_upgraded_leader(const actions::Manual& manual, const cluster::RaftGroupView& group) {
  if (!group.consumer.empty() || !manual.scaled.contains(group.key()))
    return cluster::needs_upgraded_leader(manual.plan, group, manual.now);
  const auto& replica = group.replicas.front();
  const auto& varz = manual.now.nodes.at(replica.node).varz;
  return replica.stream->config.retention != "limits" && !replica.stream->consumer_detail.empty() &&
         rules::kLeaderOrdersRemovals.is_in(manual.plan.release.version) && varz &&
         rules::kLeaderOrdersRemovals.is_missing_in(varz->version);
}

// Selects the streams and consumers that the commands change. The checks report all others as risks.
void select_streams(actions::Manual& manual, Session& session) {
  const checks::Input input{.phase = checks::CheckPhase::before_run,
                            .plan = manual.plan,
                            .steps = manual.steps,
                            .release_change = playbook::release_change_of(manual.steps),
                            .nodes = {},
                            .now = manual.now,
                            .before = {},
                            .configs = {},
                            .hosts = {},
                            .executors = session.executors,
                            .poller = session.poller.get()};

  const auto planned = checks::planned_replicas(input);
  for (const auto& [key, obstacle] : planned.obstacles) {
    if (obstacle.empty()) manual.scaled[key] = manual.groups.at(key);
  }

  const auto& steps = manual.steps.list;
  if (std::ranges::find(steps, "lead-work-queues", &playbook::Step::action) == steps.end()) return;
  checks::PlannedAccess access(input);
  for (const auto& [key, group] : manual.groups) {
    if (will_need_upgraded_leader(manual, group) && access.obstacle(group).empty())
      manual.queues[key] = group;
  }
}

// Returns whether the plan's credentials are insufficient for the commands.
bool needs_more_access(const actions::Manual& manual, const Session& session) {
  cluster::StreamAccess access(manual.plan, *session.poller);
  const auto is_denied = [&](const auto& entry) { return !access.check(entry.second); };
  return std::ranges::any_of(manual.scaled, is_denied) ||
         std::ranges::any_of(manual.queues, is_denied);
}

// Returns "INFO" for "$JS.API.STREAM.INFO.ORDERS" and that stream; empty for a subject about another group.
std::string parse_api_verb(const std::string& subject, const cluster::RaftGroupView& group) {
  const bool is_stream = group.consumer.empty();
  const std::string prefix = is_stream ? "$JS.API.STREAM." : "$JS.API.CONSUMER.";
  const auto suffix = "." + group.stream + (is_stream ? "" : "." + group.consumer);
  const auto known = prefix.size() + suffix.size();
  if (subject.size() <= known || !subject.starts_with(prefix) || !subject.ends_with(suffix))
    return {};
  return subject.substr(prefix.size(), subject.size() - known);
}

base::Result<base::Json> request_about_group(Session& session, const StreamRequest& request) {
  const auto payload = request.data.empty() ? base::Json() : TRY(base::Json::parse(request.data));

  const auto now = session.poller->fetch();
  auto groups = cluster::raft_groups(now);
  std::erase_if(groups, [&](const auto& entry) {
    return entry.second.account != request.account ||
           parse_api_verb(request.subject, entry.second).empty();
  });
  if (groups.size() != 1) {
    return base::Error(base::ErrorCode::not_found,
                       fmt::format("{}: account {} has {} such stream or consumer",
                                   request.subject,
                                   request.account,
                                   groups.empty() ? "no" : "more than one"));
  }

  const auto& group = groups.begin()->second;
  cluster::StreamAccess access(session.plan, *session.poller);
  // Without access, a stream of the same name in another account might respond.
  TRY(access.check(group));
  return TRY(access.api(group))->request(group, parse_api_verb(request.subject, group), payload);
}

}  // namespace

int show_runbook(const Settings& settings, const PlanSource& source) {
  const auto [opened, failure] = open_session(settings, source);
  if (!opened) return failure;
  if (needs_monitoring_proxy(*opened)) return refuse_unmonitored(*opened);
  const auto playbook = load_playbook(opened->plan);
  if (!playbook) return run::kUsageError;

  opened->is_for_runbook = true;
  const auto review = review_cluster(*opened, *playbook);
  auto session = opened->with(review.plan);
  if (!session.complete_releases()) return run::kRefused;
  auto plan = session.plan;
  if (session.is_discovered) plan.file = kSavedPlan;

  const auto& steps = review.preview.steps;
  actions::Manual manual{.plan = plan,
                         .steps = steps,
                         .now = review.now,
                         .options = options_for_later_commands(settings)};
  for (auto& node : plan.nodes) {
    platform::add_launcher(node, *session.executors.at(node.name));
    auto runbook = platform::make_runbook(node, plan.release_of(node));
    if (auto read = runbook->read_deployment(plan.policy.drain); !read)
      return output::fail(std::move(read).error().in(node.name), run::kRefused);
    manual.runbooks[node.name] = std::move(runbook);
  }
  select_streams(manual, session);
  const bool needs_access = needs_more_access(manual, session);
  if (const int exit_code = output::fail_if_interrupted(settings.output)) return exit_code;

  const auto versions = versions_of(review.path);
  const auto functions = actions::stream_functions(manual);
  const auto commands = [&](const playbook::Step& step) {
    return actions::find_action(step.action)->manual_commands(manual, step);
  };
  const auto request = [&](const plan::Node& node, const std::string& path) {
    return manual.runbooks.at(node.name)->request(path);
  };
  const auto names_plan = [&](const playbook::Step& step) {
    const auto has_file = [](const auto& line) { return line.ends_with(kSavedPlan); };
    return !playbook::is_access_only(step) && std::ranges::any_of(commands(step), has_file);
  };
  const bool saves_plan =
      session.is_discovered && (!functions.empty() || std::ranges::any_of(steps.list, names_plan));

  output::print(
      playbook::to_runbook({.plan = plan,
                            .playbook = *playbook,
                            .view = cluster::observe(plan, review.now),
                            .preview = review.preview,
                            .findings = review.findings,
                            .later_releases = {versions.begin() + 1, versions.end()},
                            .commands = commands,
                            .request = request,
                            .service_name = platform::service_name,
                            .functions = functions,
                            .needs_access = needs_access,
                            .save_plan = saves_plan ? command_that_saves_plan(settings) : ""}));
  return run::kSuccess;
}

int send_stream_request(const Settings& settings, const StreamRequest& request) {
  const auto [session, failure] =
      open_session(settings, {.locations = {request.plan}}, Needs::monitoring);
  if (!session) return failure;
  const auto response = request_about_group(*session, request);
  if (!response) return output::fail(response.error(), run::kRefused);
  output::print_line(response->dump());
  return run::kSuccess;
}

}  // namespace commands
