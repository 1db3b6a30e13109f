// SPDX-License-Identifier: Apache-2.0
#include "upgrade/upgrade.h"

#include "actions/maintenance.h"
#include "base/first_few.h"
#include "base/text.h"
#include "checks/jetstream_checks.h"
#include "cluster/gone_peers.h"
#include "cluster/snapshot_summary.h"
#include "cluster/damage.h"
#include "output/overview.h"
#include "plan/plan_reader.h"
#include "plan/temp_node.h"
#include "playbook/repair.h"
#include "playbook/table.h"
#include "release/complete_releases.h"
#include "rules/release_path.h"
#include "run/ways_out.h"
#include "upgrade/lookout.h"
#include "upgrade/oversight.h"
#include "upgrade/previous_run.h"
#include "upgrade/unfinished_run.h"
#include "upgrade/web_page.h"

#include <algorithm>
#include <variant>

#include <fmt/format.h>

namespace upgrade {

namespace {

// The run repeats the checks if the confirmation took longer.
constexpr auto kMaxAgeOfReview = std::chrono::minutes(1);

const findings::Kind kShortDeadline(
    {.id = "short-deadline",
     .severity = findings::Severity::risk,
     .why = "The cluster would stay on a release that is only a hop.",
     .explanation = "A path waits for three minutes on 2.11 and on 2.12, until the servers have "
                    "compacted their Raft logs. At the deadline it pauses at a safe point, and "
                    "`natsctl resume` continues it."});

findings::Findings check_deadline(const Review& review, const RunOptions& options) {
  const auto deadline = base::parse_duration(options.deadline);
  const auto& path = review.path;
  const auto needed = review.preview.chosen.total * std::ssize(path.releases) + path.pauses;
  if (!deadline || path.pauses == base::nanoseconds() || needed <= *deadline) return {};
  return {kShortDeadline.at({},
                            fmt::format("The path takes about {}, and the deadline is {}.",
                                        playbook::about(needed),
                                        base::format_duration(*deadline)),
                            "Give it more time.")};
}

bool changes_anything(const playbook::Steps& steps) {
  return std::ranges::any_of(steps.list, [](const auto& step) { return step.type().changes(); });
}

// Returns the beginning of the question. It names the cluster and the release, since many findings
// push the overview off the screen.
std::string action_of(const playbook::Playbook& playbook,
                      const plan::Plan& plan,
                      const Review& review) {
  const auto cluster = plan.cluster.empty() ? "the cluster" : plan.cluster;
  const auto change = playbook::release_change_of(review.preview.steps);
  if (playbook::is_repair(review.preview.steps)) return "Repair " + cluster;
  if (const auto [leaving, successor] = playbook::replacement_of(review.preview.steps);
      !leaving.empty())
    return successor.empty() ? "Remove " + leaving + " from " + cluster
                             : "Replace " + leaving + " with " + successor;
  if (change == playbook::ReleaseChange::none) {
    return playbook.name == "restart"
               ? "Restart " + (plan.only.empty() ? cluster : base::join(plan.only, ", "))
               : fmt::format("Run the playbook {} on {}", playbook.name, cluster);
  }
  return fmt::format("{} {} to {}",
                     output::is_downgrade(plan, review.now) ? "Downgrade" : "Upgrade",
                     cluster,
                     review.path.releases.back().version);
}

// Returns what a repair will have done; empty if there is nothing to repair.
std::string result_of_repair(const Review& review) {
  constexpr std::size_t kMaxNames = 3;
  std::vector<std::string> parts;
  for (const auto& [kind, done] : {std::pair(&checks::kStreamCopied, "repaired "),
                                   std::pair(&checks::kPeerDataLost, "removed ")}) {
    std::vector<std::string> names;
    for (const auto& finding : findings::with_id(review.findings, kind->id))
      names.push_back(finding.subject);
    if (!names.empty()) parts.push_back(done + base::first_few(names, kMaxNames));
  }
  if (parts.empty() && review.predecessor) return "finished run " + review.predecessor->run;
  return base::join(parts, "; ");
}

int report_nothing_to_repair(const Session& session, const Review& review) {
  const auto& settings = session.settings;
  if (settings.output != output::Output::text)
    return print_verdict(settings, review.findings, session.plan.policy.accept);
  constexpr std::size_t kMaxNames = 3;
  std::vector<std::string> unknown;
  for (const auto& finding : findings::with_id(review.findings, cluster::kStreamNotCompared.id))
    unknown.push_back(finding.subject);
  output::print_line(unknown.empty()
                         ? "nothing to repair: no replica lacks messages, and no peer is gone"
                         : "no damage found, but these streams could not be compared: " +
                               base::first_few(unknown, kMaxNames));
  return run::kSuccess;
}

std::string success_message(const plan::Plan& plan, const Review& review) {
  if (playbook::is_repair(review.preview.steps)) return result_of_repair(review);
  if (const auto [leaving, successor] = playbook::replacement_of(review.preview.steps);
      !leaving.empty())
    return leaving + (successor.empty() ? " has left the cluster" : " is replaced by " + successor);
  auto text = fmt::format(
      "{} runs {}", plan.cluster.empty() ? "the cluster" : plan.cluster, plan.release.version);
  if (const auto other = output::other_releases(plan, review.now); !other.empty())
    text += " (was " + other + ")";
  if (const auto& path = review.path.releases; path.size() > 1)
    text += " on its way to " + path.back().version;
  if (plan.excluded_servers.empty()) return text;
  return fmt::format("{}; excluded by the plan: {}", text, base::join(plan.excluded_servers, ", "));
}

// Executes the new run, which may repeat or take over a run of this state directory.
RunSummary execute_after_previous(Session& session, NewRun new_run, const RunOptions& options) {
  const auto previous = find_previous_run(session.settings.store(), session.plan);
  if (previous && !previous->succeeded() && previous->release == session.plan.release.version)
    new_run.repeats = previous->run;
  auto summary = execute_run(session, new_run, options);
  const bool has_taken_over =
      previous && previous->phase != run::Phase::finished && new_run.predecessor &&
      new_run.predecessor->run == previous->run &&
      std::ranges::any_of(summary.events, &run::Event::is<run::RecordChanged>);
  if (has_taken_over) {
    if (const auto done = abandon_run(session, previous->run, summary.run); !done)
      output::print_error(done.error().what);
  }
  return summary;
}

// Brings back the server that an unfinished run was restarting, since the checks need all members.
// Returns 0 to go on, otherwise the exit code.
int complete_last_restart(Session& session,
                          const run::RunRecord& record,
                          bool yes,
                          RunOptions options) {
  if (wait_for_last_restart(session, record)) return run::kSuccess;
  const auto& node = record.node_in_progress;
  output::print_error(fmt::format("{} is down after {}", node, describe_run(record)));
  if (const int exit_code = yes ? run::kSuccess : output::ask_to_confirm("Start " + node + "?"))
    return exit_code;
  NewRun start;
  start.playbook = start.command = "restart-node";
  start.verified = node + " runs again";
  start.steps.list = {
      {.id = playbook::step_id(node, start.command), .action = start.command, .node = node}};
  options.traffic = RunOptions::Traffic::optional;
  if (const int exit_code = execute_run(session, start, options).exit_code()) return exit_code;
  wait_for_last_restart(session, record);
  return run::kSuccess;
}

std::vector<std::string> members_of(const plan::Plan& plan) {
  std::vector<std::string> names;
  for (const auto& node : plan.nodes)
    names.push_back(node.name);
  return names;
}

// Returns whether the server that is to leave still belongs to the cluster.
bool is_in_cluster(const Session& session, const Review& review) {
  const auto& name = session.replacement.leaving;
  return session.plan.find(name) != nullptr ||
         std::ranges::any_of(cluster::peers_outside_of(review.now),
                             [&](const auto& peer) { return peer.is_named(name); });
}

// Returns the release that the runs after this one lead to, with their path.
std::optional<plan::Release> target_of(const ReleasePath& path) {
  if (path.releases.size() == 1) return std::nullopt;
  auto target = path.releases.back();
  target.via = versions_of(path);
  target.via->pop_back();
  return target;
}

// The temporary node is help (I29). A firewall or a scheduler may keep it from joining, which no check can know.
bool has_failed_for_temp_node(const plan::Plan& plan, const RunSummary& summary) {
  const auto state = run::fold(summary.events);
  const auto* failed = state.failed ? state.find(*state.failed) : nullptr;
  return failed != nullptr && failed->type().adds_temp_node() && !state.has_temp_node() &&
         summary.reason == run::Reason::not_ready && !summary.is_asked_to_stop && plan.temp_node &&
         plan.temp_node->use == plan::TempNode::Use::automatic &&
         !plan::is_watched_through_temp_node(plan);
}

// A run, or the exit code if it was not started.
using Hop = std::variant<RunSummary, int>;

// Checks the cluster, asks the operator, and runs the first release of the path.
Hop run_next_hop(Session& session, bool yes, RunOptions options) {
  const auto& settings = session.settings;
  const auto playbook = load_playbook(session);
  if (!playbook) return run::kUsageError;
  if (const auto url = webhook_url(oversight_of(options, options.inherited), session.plan); !url)
    return output::fail(settings.output, run::Reason::usage_error, url.error().what);
  // The checks would only report the effects of the other run.
  if (const auto holder = settings.store().holder()) {
    return output::fail(
        settings.output,
        run::Reason::locked,
        fmt::format("{}: held by {}; watch it with: {}",
                    (settings.state_dir / "lock").string(),
                    holder->description,
                    run::command_line(settings.state_dir_option(), {"journal", "--follow"})));
  }
  const auto unfinished = read_unfinished_run(session, options.take_over);
  if (!unfinished.obstacle.empty())
    return output::fail(settings.output, run::Reason::locked, unfinished.obstacle);
  Lookout lookout(session);
  if (const int exit_code = lookout.open(yes)) return exit_code;
  if (unfinished.record && playbook->name != playbook::kRepair) {
    if (const int exit_code = complete_last_restart(session, *unfinished.record, yes, options))
      return exit_code;
  }
  if (unfinished.record && session.replacement) wait_for_last_moves(session);
  auto review = review_cluster(session, *playbook, unfinished);
  findings::append(review.findings, check_deadline(review, options));
  if (const int exit_code = output::fail_if_interrupted(settings.output)) return exit_code;
  const bool is_blocked = !findings::blocking(review.findings, session.plan.policy.accept).empty();
  if (playbook::is_repair(review.preview.steps) && !is_blocked && result_of_repair(review).empty())
    return report_nothing_to_repair(session, review);
  if (session.replacement && !review.predecessor && !is_in_cluster(session, review))
    return output::fail(settings.output,
                        run::Reason::usage_error,
                        fmt::format("the cluster has no server {}; it has {}",
                                    session.replacement.leaving,
                                    base::join(members_of(session.plan), ", ")));
  const auto reviewed_at = session.clock->now();
  const bool needs_answer =
      changes_anything(review.preview.steps) || is_blocked || review.predecessor;
  if (const int exit_code = confirm(session,
                                    {.overview = overview_text(session, review),
                                     .findings = review.findings,
                                     .action = action_of(*playbook, session.plan, review),
                                     .is_confirmed = yes || !needs_answer}))
    return exit_code;
  // The binary may be downloaded only now, so the checks have not seen it yet.
  if (!findings::with_id(review.findings, release::kMirrorUnencrypted.id).empty()) {
    session.plan = with_release(session.plan, review.path.releases.back());
    return run_next_hop(session, yes, std::move(options));
  }
  options.is_checked = session.clock->now() - reviewed_at < kMaxAgeOfReview;
  const NewRun new_run{.steps = review.preview.steps,
                       .forecast = review.preview.chosen,
                       .playbook = playbook->name,
                       .command = "upgrade",
                       .verified = success_message(session.plan, review),
                       .findings = review.findings,
                       .target = target_of(review.path),
                       .predecessor = review.predecessor};
  auto summary = lookout.after(execute_after_previous(session, new_run, options));
  if (!has_failed_for_temp_node(session.plan, summary)) return summary;
  output::print_error("going on without the temporary node");
  session.plan.temp_node->use = plan::TempNode::Use::never;
  session.poller->remove(session.plan.temp_node->node.name);
  return run_next_hop(session, yes, std::move(options));
}

std::optional<plan::Plan> next_plan_of(const Settings& settings, const run::RunState& state) {
  const auto text = base::read_file(settings.store().next_plan_of(state.run));
  if (!text || !state.succeeded()) return std::nullopt;
  base::Problems problems;
  auto plan = plan::parse_plan(state.plan_file, *text, problems);
  print_problems(problems);
  if (plan) plan->policy.accept.add_all(state.accepted.entries);
  return plan;
}

// Returns how much longer the servers must run the release of the last hop.
base::nanoseconds time_left_to_settle(Session& session, const run::RunState& last_hop) {
  base::nanoseconds left{};
  const auto now = session.poller->poll_now();
  for (const auto& [node, sample] : now.nodes) {
    if (!cluster::has_jetstream(sample) || !cluster::is_clustered(sample)) continue;
    const auto needed = rules::time_to_settle(last_hop.version_before(node), last_hop.release);
    left = std::max<base::nanoseconds>(left, needed - (sample.varz->now - sample.varz->start));
  }
  return left;
}

// Waits for that, and shortens the time that is left of the deadline. Returns why the path pauses, if it
// does.
std::optional<run::Reason> let_settle(Session& session,
                                      const run::RunState& last_hop,
                                      std::optional<base::nanoseconds>& time_left) {
  const auto wait = time_left_to_settle(session, last_hop);
  if (wait <= base::nanoseconds()) return std::nullopt;
  if (time_left && *time_left <= wait) return run::Reason::deadline_exceeded;
  if (time_left) *time_left -= wait;
  output::print_error(
      fmt::format("waiting {} until {} has compacted its Raft logs",
                  base::format_duration(std::chrono::ceil<std::chrono::seconds>(wait)),
                  last_hop.release));
  session.clock->wait(wait, session.settings.graceful());
  if (session.settings.graceful().stop_requested()) return run::Reason::interrupted;
  return std::nullopt;
}

int pause_between_hops(const Settings& settings,
                       run::Reason reason,
                       const run::RunState& state,
                       const plan::Plan& next) {
  return output::fail(settings.output,
                      reason,
                      fmt::format("paused on the way to {}; continue with: {}",
                                  next.release.version,
                                  run::command_line(state.state_dir, {"resume", state.run})));
}

bool is_same_series(const std::string& one, const std::string& other) {
  const auto a = nats::Version::parse(one);
  const auto b = nats::Version::parse(other);
  return a && b && a->major == b->major && a->minor == b->minor;
}

}  // namespace

int upgrade_cluster(const Settings& settings, const UpgradeOptions& options) {
  const auto& deadline = options.run_options.deadline;
  if (!deadline.empty() && !duration_option("--deadline", deadline)) return run::kUsageError;
  const auto run_options = with_site(settings, options.run_options);
  if (!run_options) return run::kUsageError;
  auto [session, failure] = open_session(settings, options.source);
  if (!session) return failure;
  auto hop = run_next_hop(*session, options.yes, *run_options);
  const auto running = session->plan.release.version;
  session.reset();  // stops its polling
  if (const auto* exit_code = std::get_if<int>(&hop)) return *exit_code;
  const auto changed = findings::with_id(run::fold(std::get<RunSummary>(hop).events).findings,
                                         actions::kReleaseChanged.id);
  if (changed.empty() || options.source.playbook != "restart" || !options.source.only.empty())
    return follow_path(settings, std::get<RunSummary>(std::move(hop)), *run_options);
  // The other hosts will get that release, too. The upgrade takes the paused run over.
  auto upgrade = options;
  upgrade.source.playbook = "rolling";
  upgrade.source.to = changed.front().subject;
  auto of_upgrade = settings;
  if (const auto command = std::ranges::find(of_upgrade.arguments, "restart");
      command != of_upgrade.arguments.end())
    *command = "upgrade";
  of_upgrade.arguments.insert(of_upgrade.arguments.end(), {"--to", upgrade.source.to});
  if (options.yes && !is_same_series(running, upgrade.source.to)) {
    output::print_error("--yes has confirmed no other series. To go on with it: " +
                        run::command_line({}, of_upgrade.arguments));
    return follow_path(settings, std::get<RunSummary>(std::move(hop)), *run_options);
  }
  output::print_error("going on as an upgrade to " + upgrade.source.to);
  return upgrade_cluster(of_upgrade, upgrade);
}

bool has_next_hop(const Settings& settings, const run::RunState& state) {
  const auto next = next_plan_of(settings, state);
  const auto previous = next ? find_previous_run(settings.store(), *next) : std::nullopt;
  return previous && previous->run == state.run;
}

int follow_path(const Settings& settings, RunSummary last, RunOptions options) {
  while (true) {
    const auto state = run::fold(last.events);
    auto next =
        last.reason == run::Reason::succeeded ? next_plan_of(settings, state) : std::nullopt;
    if (!next) return last.exit_code();
    if (last.is_asked_to_stop) {
      const bool is_signal = settings.graceful().stop_requested();
      return pause_between_hops(
          settings, is_signal ? run::Reason::interrupted : run::Reason::paused, state, *next);
    }
    if (settings.output == output::Output::text) output::print("\n");
    // A hop that fails is repeated with the command that began the path.
    auto of_path = settings;
    of_path.arguments = state.arguments;
    Session session(of_path, *std::move(next));
    Lookout lookout(session);
    if (const int exit_code = lookout.open(true)) return exit_code;
    if (const auto reason = let_settle(session, state, last.time_left))
      return pause_between_hops(settings, *reason, state, session.plan);
    options.inherited = oversight_after(state);
    if (last.time_left) options.deadline = base::format_duration(*last.time_left);
    auto hop = run_next_hop(session, true, options);
    if (const auto* exit_code = std::get_if<int>(&hop)) return *exit_code;
    last = lookout.after(std::get<RunSummary>(std::move(hop)));
  }
}

}  // namespace upgrade
