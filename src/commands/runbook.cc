// SPDX-License-Identifier: Apache-2.0
#include "commands/runbook.h"

#include "actions/action_table.h"
#include "actions/common/manual_commands.h"
#include "base/build_info.h"
#include "base/digest.h"
#include "base/first_few.h"
#include "base/printable.h"
#include "base/shell.h"
#include "base/text.h"
#include "checks/jetstream_checks.h"
#include "checks/stream_plan.h"
#include "checks/version_facts.h"
#include "cluster/io/stream_access.h"
#include "cluster/replication.h"
#include "cluster/restart_risks.h"
#include "cluster/snapshot_summary.h"
#include "commands/monitoring_proxy.h"
#include "commands/release_path.h"
#include "plan/plan_writer.h"
#include "platform/fact_cache.h"
#include "platform/for_each_node_parallel.h"
#include "platform/runbook.h"
#include "platform/runbook_sudo.h"
#include "playbook/runbook.h"
#include "playbook/scaling_window.h"
#include "rules/behavior.h"
#include "rules/catalog.h"
#include "rules/evaluate_rules.h"
#include "rules/release_path.h"

#include <algorithm>
#include <functional>

#include <fmt/format.h>

namespace commands {

namespace {

// The commands for the temporary node and for streams need a plan file that lists the nodes. Discovery
// would repeat for each command, and fail while a server is down.
constexpr const char* kSavedPlan = "natsctl-plan.yaml";

// `plan` has placeholders for its files.
std::string command_that_saves_plan(plan::Plan plan, playbook::RunbookFiles& files) {
  auto& release = plan.release;
  release.binary = files.add(release.archive.empty() ? "BINARY" : "ARCHIVE",
                             release.archive.empty() ? release.binary : release.archive);
  release.image_archive = files.add("IMAGE_ARCHIVE", release.image_archive);
  if (const auto mirror = release::base_url_of({.mirror = release.mirror});
      mirror && *mirror != release::kOfficialReleases)
    release.mirror = *mirror;
  // The commands use none of these, which may name further files.
  plan.policy.playbook = plan::Policy().playbook;
  plan.policy.jetstream.backup.clear();
  plan.hooks = {};
  plan.probe.reset();
  plan.file.clear();
  return files.here_document(kSavedPlan, plan::write_plan(plan));
}

// Where the servers' releases come from.
struct ReleaseSources {
  std::vector<std::string> sentences;
  std::vector<std::string> commands;  // they fetch the binaries

  // Returns `release` with the paths at which the runbook's reader has its files.
  base::Result<plan::Release> add(plan::Release release,
                                  bool is_supplied,
                                  playbook::RunbookFiles& files);
};

base::Result<plan::Release> ReleaseSources::add(plan::Release release,
                                                bool is_supplied,
                                                playbook::RunbookFiles& files) {
  const auto add_once = [](std::vector<std::string>& texts, const std::string& text) {
    if (!std::ranges::contains(texts, text)) texts.push_back(text);
  };
  const auto code = [](const std::string& text) { return "`" + base::printable_line(text) + "`"; };
  if (!release.package.empty())
    add_once(sentences,
             "The package " + code(release.package) +
                 ", which apt downloads and verifies on each host.");
  if (!release.image.empty())
    add_once(sentences,
             fmt::format("The image {}{}. The steps check its version.",
                         code(release.image),
                         release.image_archive.empty()
                             ? ""
                             : ", from " + code(release.image_archive.filename())));
  release.image_archive = files.add("IMAGE_ARCHIVE", release.image_archive);
  if (release.binary.empty() || !release.package.empty()) return release;

  if (release.sha256.empty()) release.sha256 = TRY(base::sha256_of_file(release.binary));
  auto source =
      "The file " + code((release.archive.empty() ? release.binary : release.archive).filename());
  if (is_supplied && release.archive.empty()) {
    release.binary = files.add("BINARY", release.binary);
  } else {
    auto name = "nats-server-v" + release.version;
    auto fetch = "cat " + files.add("ARCHIVE", release.archive).string();
    if (!is_supplied) {
      name = release.binary.parent_path().filename();
      const auto url = fmt::format("{}/v{}/{}.tar.gz",
                                   TRY(release::base_url_of({.mirror = release.mirror})),
                                   release.version,
                                   name);
      source = "The download " + code(url);
      fetch = "curl -fsSL " + base::shell_word(url);
    }
    release.binary = files.downloads() / name / "nats-server";
    const auto check =
        fmt::format("sha256sum --check <<<'{}  '{}", release.sha256, release.binary.string());
    add_once(commands,
             fmt::format("{0} &>/dev/null ||\n  {1} |\n  tar -xzO --wildcards '*/nats-server' | "
                         "install -D /dev/stdin {2}\n{0}",
                         check,
                         fetch,
                         release.binary.string()));
  }
  add_once(sentences,
           fmt::format("{}. The steps verify that the binary has the SHA-256 checksum `{}`.",
                       source,
                       release.sha256));
  return release;
}

// Unlike the other files, a kubeconfig is read while the commands are generated, so they have its real path.
std::string replace_kubeconfig(std::string command,
                               const plan::Plan& plan,
                               playbook::RunbookFiles& files) {
  for (const auto& node : plan.nodes) {
    if (const auto& file = node.executor.kubeconfig; !file.empty())
      command = base::replace_all(
          command, base::shell_word(file.string()), files.add("KUBE_CONFIG", file).string());
  }
  return command;
}

// Calls `work` with each index of `plan.nodes`, for several hosts at a time.
void for_each_member(const plan::Plan& plan, const std::function<void(std::size_t)>& work) {
  std::vector<const plan::Node*> members;
  for (const auto& node : plan.nodes)
    members.push_back(&node);
  platform::for_each_node_parallel(members, [&](const plan::Node& node) {
    work(static_cast<std::size_t>(&node - plan.nodes.data()));
  });
}

void add_launchers(Session& session) {
  for_each_member(session.plan, [&](std::size_t at) {
    auto& node = session.plan.nodes[at];
    platform::add_launcher(node, *session.executors.at(node.name));
  });
}

// Gives `manual` the commands of each node's platform.
base::Result<ReleaseSources> add_runbooks(actions::Manual& manual, playbook::RunbookFiles& files) {
  const auto& plan = manual.plan;
  ReleaseSources sources;
  for (const auto& node : plan.nodes) {
    const auto release =
        TRY(sources.add(plan.release_of(node), !plan.release.binary.empty(), files));
    manual.runbooks[node.name] = platform::make_runbook(node, release);
  }
  std::vector<base::Result<void>> reads(plan.nodes.size());
  for_each_member(plan, [&](std::size_t at) {
    reads[at] = manual.runbooks.at(plan.nodes[at].name)->read_deployment(plan.policy.drain);
  });
  for (std::size_t at = 0; at < reads.size(); ++at) {
    if (!reads[at]) return std::move(reads[at]).error().in(plan.nodes[at].name);
  }
  const bool is_upgrade =
      playbook::release_change_of(manual.steps) != playbook::ReleaseChange::none;
  return is_upgrade ? sources : ReleaseSources();
}

std::string describe_origin(const Session& session) {
  const auto& source = session.source;
  return fmt::format(
      "On {} by natsctl {}, from {}the running cluster. Generate it again if the cluster changes "
      "before you start.",
      base::format_time(std::chrono::floor<std::chrono::seconds>(base::wall_now())),
      base::kNatsctlVersion,
      source.is_file()
          ? base::markdown_text(plan::fs::path(source.locations.front()).filename().string()) +
                " and "
          : "");
}

std::vector<std::string> describe_stream_impact(const Review& review) {
  constexpr std::size_t kMaxNames = 9;
  std::vector<std::string> impact;
  if (const auto scaled = review.subjects_of(checks::kStreamCopied); !scaled.empty())
    impact.push_back("These streams get extra replicas meanwhile, to stay online: " +
                     base::first_few(scaled, kMaxNames) + ".");
  auto offline = review.subjects_of(cluster::kStreamOffline);
  offline.append_range(review.subjects_of(checks::kShortOutage));
  if (!offline.empty())
    impact.push_back("These are offline while their server restarts: " +
                     base::first_few(offline, kMaxNames) + ".");
  return impact;
}

// Evaluates the catalog for a return from the target to each running version, as a rollback does.
findings::Findings find_undo_risks(const plan::Plan& plan, const cluster::Snapshot& now) {
  auto facts = checks::version_facts(plan, now, config::read_server_configs(plan));
  const auto previous = rules::running_releases(facts);
  facts.rollback = rules::Rollback::none;
  findings::Findings found;
  for (const auto& version : previous) {
    if (version.text() == plan.release.version) continue;
    const auto undo = rules::facts_of_hop(facts, plan.release.version, version.text());
    findings::append(found, rules::evaluate_rules(rules::catalog(), undo));
  }
  return found;
}

// Like cluster::needs_upgraded_leader(), but accounts for the planned scale-up of the stream.
bool will_need_upgraded_leader(const actions::Manual& manual, const cluster::RaftGroupView& group) {
  if (!group.consumer.empty() || !manual.scaled.contains(group.key()))
    return cluster::needs_upgraded_leader(manual.plan, group, manual.now);
  const auto& replica = group.replicas.front();
  const auto& varz = manual.now.nodes.at(replica.node).varz;
  return replica.stream->config.retention != "limits" && !replica.stream->consumer_detail.empty() &&
         rules::Behavior("leader-orders-removals").is_in(manual.plan.release.version) && varz &&
         rules::Behavior("leader-orders-removals").is_missing_in(varz->version);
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
  if (!std::ranges::contains(steps, "lead-work-queues", &playbook::Step::action)) return;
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
  const bool backs_up = playbook::has_effect(manual.steps, playbook::Effect::backs_up_streams);
  return (backs_up && std::ranges::any_of(manual.groups, is_denied)) ||
         std::ranges::any_of(manual.scaled, is_denied) ||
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

// The commands take no meta group snapshots, so each further scaling would be a risk.
std::optional<playbook::Playbook> load_manual_playbook(const plan::Plan& plan) {
  const auto loaded = load_playbook(plan);
  return loaded ? std::optional(playbook::scale_for_whole_run(*loaded)) : std::nullopt;
}

}  // namespace

int show_runbook(const Settings& settings, const PlanSource& source) {
  const auto [opened, failure] = open_session(settings, source);
  if (!opened) return failure;
  if (needs_monitoring_proxy(*opened)) return refuse_unmonitored(*opened);
  const auto playbook = load_manual_playbook(opened->plan);
  if (!playbook) return run::kUsageError;

  const platform::FactCacheScope cached_facts;
  opened->is_for_runbook = true;
  const auto review = review_cluster(*opened, *playbook);
  auto session = opened->with(review.plan);
  if (!session.complete_releases()) return run::kRefused;
  if (!session.has_target && !source.has_playbook_option)
    output::print_error(
        "no version was given, so this runbook restarts the servers; for an upgrade, pass --to "
        "VERSION");

  playbook::RunbookFiles files;
  const auto save_plan = command_that_saves_plan(files.add_files_of(session.plan), files);
  add_launchers(session);
  const auto sudo_setup = platform::prepare_sudo_for_runbook(session.plan);
  if (!sudo_setup) return output::fail(sudo_setup.error(), run::kRefused);
  const auto plan = files.add_files_of(session.plan);
  const auto& steps = review.preview.steps;
  actions::Manual manual{
      .plan = session.plan, .steps = steps, .now = review.now, .plan_file = kSavedPlan};
  const auto sources = add_runbooks(manual, files);
  if (!sources) return output::fail(sources.error(), run::kRefused);
  select_streams(manual, session);
  const bool needs_access = needs_more_access(manual, session);
  if (const int exit_code = output::fail_if_interrupted(settings.output)) return exit_code;

  const auto versions = versions_of(review.path);
  const auto functions = actions::stream_functions(manual);
  const auto commands = [&](const playbook::Step& step) {
    auto lines = actions::find_action(step.action)->manual_commands(manual, step);
    for (auto& line : lines)
      line = replace_kubeconfig(line, session.plan, files);
    return lines;
  };
  const auto request = [&](const plan::Node& node, const std::string& path) {
    return replace_kubeconfig(manual.runbooks.at(node.name)->request(path), session.plan, files);
  };
  const auto names_plan = [&](const playbook::Step& step) {
    const auto has_file = [](const auto& line) { return line.ends_with(kSavedPlan); };
    return !playbook::is_access_only(step) && std::ranges::any_of(commands(step), has_file);
  };
  const bool saves_plan = !functions.empty() || std::ranges::any_of(steps.list, names_plan);

  output::print(playbook::to_runbook({.plan = plan,
                                      .playbook = *playbook,
                                      .view = cluster::observe(plan, review.now),
                                      .preview = review.preview,
                                      .findings = review.findings,
                                      .later_releases = {versions.begin() + 1, versions.end()},
                                      .commands = commands,
                                      .request = request,
                                      .service_name = platform::service_name,
                                      .functions = functions,
                                      .prompt = *sudo_setup,
                                      .needs_access = needs_access,
                                      .save_plan = saves_plan ? save_plan : "",
                                      .files = files,
                                      .get_release = sources->commands,
                                      .origin = describe_origin(session),
                                      .release_source = base::join(sources->sentences, " "),
                                      .impact = describe_stream_impact(review),
                                      .undo_findings = find_undo_risks(session.plan, review.now)}));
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
