// SPDX-License-Identifier: Apache-2.0
#include "commands/hop.h"

#include "actions/common/route_rejection.h"
#include "actions/target_test.h"
#include "base/text.h"
#include "base/wait.h"
#include "checks/config_checks.h"
#include "commands/monitoring_proxy.h"
#include "commands/operations/operation.h"
#include "commands/operations/recovery_restart.h"
#include "commands/previous_run.h"
#include "commands/review.h"
#include "commands/run_controls.h"
#include "commands/same_cluster.h"
#include "commands/unfinished_run.h"
#include "commands/window.h"
#include "parity/test_target.h"
#include "plan/temp_node.h"
#include "playbook/maintenance.h"
#include "playbook/operation_type.h"
#include "release/complete_releases.h"
#include "run/approval.h"
#include "run/recovery_options.h"

#include <algorithm>

#include <fmt/format.h>

namespace commands {

namespace {

// The run repeats the checks if the confirmation took longer.
constexpr auto kMaxAgeOfReview = std::chrono::minutes(1);

bool changes_anything(const playbook::Steps& steps) {
  return std::ranges::any_of(steps.list, [](const auto& step) { return step.type().changes(); });
}

// Executes the new run, which may repeat or take over a run of this state directory.
RunSummary execute_after_previous(Session& session, NewRun new_run, const RunOptions& options) {
  const auto previous = find_previous_run(session);
  if (previous && !new_run.paused_run && !previous->succeeded() &&
      previous->release == session.plan.release.version)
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

// Returns the final target release with its upgrade path, or nullopt if this is the last hop.
std::optional<plan::Release> final_target_release(const ReleasePath& path) {
  if (path.releases.size() == 1) return std::nullopt;
  auto target = path.releases.back();
  target.via = versions_of(path);
  target.via->pop_back();
  return target;
}

// Returns whether to retry without the temporary node, which is best effort (I29). A firewall or
// the scheduler may keep it from joining, which no check can predict. Returns false if the cluster
// rejected the node, because it may also reject restarted members.
bool has_failed_for_temp_node(const plan::Plan& plan, const run::RunState& state) {
  const auto* failed = state.failed ? state.find(*state.failed) : nullptr;
  if (std::ranges::contains(state.ending.risks, actions::kTempNodeCannotJoin.id)) return false;
  return failed != nullptr && failed->type().adds_temp_node() && !state.has_temp_node() &&
         state.reason == run::Reason::not_ready && plan.temp_node &&
         plan.temp_node->use == plan::TempNode::Use::automatic &&
         !plan::is_watched_through_temp_node(plan);
}

// Returns the platform's advice if the temporary node started, and then waited for routes in vain.
std::string find_network_advice(const Session& session, const RunSummary& summary) {
  const auto& name = session.plan.temp_node->node.name;
  const bool has_waited = std::ranges::any_of(summary.events, [&](const run::Event& event) {
    const auto* waiting = event.as<run::StepWaiting>();
    return event.node == name && waiting != nullptr && !waiting->conditions.empty();
  });
  return has_waited ? session.executors.at(name)->network_advice() : "";
}

findings::Findings suspect_edited_config(const Review& review) {
  const auto& steps = review.preview.steps;
  const bool is_edited = !review.subjects_of(checks::kConfigEdited).empty() ||
                         !review.subjects_of(checks::kConfigMaybeEdited).empty() ||
                         (playbook::operation_of(steps).applies_config_edits &&
                          playbook::file_source_of(steps).empty());
  if (!is_edited) return {};
  return {actions::kTempNodeCannotJoin.at(
      {},
      "The temporary node failed to join with the edited config.",
      "Compare the edited cluster block and its certificates with those of the running servers.")};
}

// Returns the risk if the temporary node has exited, ran the target, and does not blame its host.
findings::Findings suspect_target(const Session& session,
                                  const plan::Plan& plan,
                                  const run::RunState& state) {
  const auto release = release::release_of_temp(plan);
  if (state.failure.progress != actions::Progress::start_failed ||
      state.failure.evidence == actions::Evidence::none || !release ||
      parity::blames_environment(state.message) ||
      !actions::is_untried_target(plan, session.poller->cached(), release->version))
    return {};
  return {actions::temp_node_crash(release->version, "exited")};
}

// Returns the exit code if this process cannot start a run; otherwise 0.
int verify_start(const Session& session, const RunOptions& options) {
  const auto& settings = session.settings;
  if (const auto url = webhook_url(controls_from(options, options.inherited)); !url)
    return output::fail(settings.output, run::Reason::usage_error, url.error().what);
  // Fail early if another run is active, because the checks would only report its side effects.
  const auto holder = find_lock_holder(session);
  if (!holder) return run::kSuccess;
  return output::fail(
      settings.output,
      run::Reason::locked,
      fmt::format(
          "this cluster's lock is held by {}{}",
          holder->description,
          holder->run.empty()
              ? ""
              : "; watch its run with: " +
                    run::command_line(settings.state_dir_option(),
                                      {"journal", "--follow", run::path_id_of(holder->run)})));
}

// Adds the servers that were not found to the result of a command (I14).
std::string with_missing_servers(const std::string& result, const Review& review) {
  const auto missing = review.subjects_of(kServerMissing);
  if (missing.empty()) return result;
  return fmt::format(
      "{}; {} {}",
      result,
      base::join(missing, ", "),
      missing.size() == 1 ? "was not found and is excluded" : "were not found and are excluded");
}

// Returns an exit code if the command ends without a confirmation prompt.
std::optional<int> end_without_question(const Session& session, const Review& review) {
  const auto& settings = session.settings;
  if (const int exit_code = output::fail_if_interrupted(settings.output)) return exit_code;
  if (const int exit_code = verify_names(session, review)) return exit_code;
  const auto& accepted = review.plan.policy.accept;
  const auto idle = operation_for(review).describe_idle(session, review);
  if (!idle || !findings::blocking(review.findings, accepted).empty()) return std::nullopt;
  if (settings.output != output::Output::text)
    return print_verdict(settings, review.findings, accepted);
  const auto sentence = idle->substr(0, idle->size() - (idle->ends_with('.') ? 1 : 0));
  output::print(output::wrap(with_missing_servers(sentence, review) + idle->substr(sentence.size()),
                             settings.terminal().width));
  return run::kSuccess;
}

// Returns the stop with which a later hop ends before it begins.
std::optional<PathStop> end_hop_without_question(const Session& session,
                                                 const Review& review,
                                                 const PromptOptions& prompt,
                                                 const RunOptions& options) {
  if (!options.path) return std::nullopt;
  if (!base::check_canceled()) return std::nullopt;  // the review is incomplete
  // A request may have arrived during the checks.
  if (auto stop = find_reason_to_stop(session.settings, options)) return stop;

  const auto& target = session.plan.release.version;
  auto open = findings::blocking(review.findings, review.plan.policy.accept);
  const auto passed = findings::refusal(open, {});
  if (passed) {
    if (!operation_for(review).describe_idle(session, review)) return std::nullopt;
    return PathStop{{run::Reason::succeeded}, "every server already runs " + target};
  }
  const bool can_accept = !prompt.yes && session.settings.output == output::Output::text &&
                          output::can_ask() && !review.has_error();
  if (can_accept) return std::nullopt;
  auto stop = refused_hop(target, passed.error().what, passed.error().risks);
  stop.data.findings = std::move(open);
  return stop;
}

// Adds the risks that the operator accepts to the session's plan. Returns 0 to continue.
int confirm_review(Session& session,
                   const playbook::Playbook& playbook,
                   const Review& review,
                   const PromptOptions& prompt,
                   const RunOptions& options) {
  const auto& operation = operation_for(review);
  const bool changes = changes_anything(review.preview.steps);
  const bool needs_answer = changes || review.predecessor ||
                            !findings::blocking(review.findings, review.plan.policy.accept).empty();
  Confirmation confirmation{
      .overview = overview_of(session, review, controls_from(options, options.inherited).approve) +
                  overview_of_window(review, options.deadline, session.settings.terminal()),
      .findings = review.findings,
      .action = operation.question(review),
      .is_confirmed = prompt.yes || !needs_answer};
  if (changes && prompt.rehearse && !prompt.must_rehearse)
    confirmation.time_of_rehearsal = time_of_useful_rehearsal(review);
  if ((changes && prompt.must_rehearse) || confirmation.time_of_rehearsal)
    confirmation.rehearse = [&] { return prompt.rehearse(session, playbook, review); };
  return confirm(session, confirmation);
}

NewRun make_new_run(const Review& review) {
  const auto versions = versions_of(review.path);
  return {.steps = review.preview.steps,
          .forecast = review.preview.forecast,
          .playbook = review.playbook,
          .command = "upgrade",
          .verified = with_missing_servers(operation_for(review).result(review), review),
          .changes = review.change_lines,
          .findings = review.findings,
          .target = final_target_release(review.path),
          .next_releases = {std::next(versions.begin()), versions.end()},
          .predecessor = review.predecessor,
          .paused_run = review.paused_run,
          .kept_online = review.kept_online};
}

// Confirms and executes a recovery restart. Its command name keeps it out of the cluster's run record.
Hop run_recovery_restart(Session& session,
                         const playbook::Playbook& playbook,
                         const Review& review,
                         bool yes,
                         RunOptions options) {
  if (const auto exit_code = end_without_question(session, review)) return *exit_code;
  const auto reviewed_at = session.clock->now();
  auto recovery_restart = session.with(review.plan);
  if (const int exit_code =
          confirm_review(recovery_restart, playbook, review, {.yes = yes}, options))
    return exit_code;
  options.is_checked = session.clock->now() - reviewed_at < kMaxAgeOfReview;
  options.path.reset();
  auto new_run = make_new_run(review);
  new_run.command = "restart";
  return execute_run(recovery_restart, new_run, options);
}

// Restarts the faulty servers, and deselects them in the session's plan. Returns nullopt if the command
// has more to do.
std::optional<Hop> restart_faulty_servers(Session& session,
                                          const playbook::Playbook& playbook,
                                          const std::optional<run::RunRecord>& unfinished,
                                          bool yes,
                                          RunOptions& options) {
  // The command takes over an unfinished restart, and a recovery restart runs no maintenance.
  const bool needs_run =
      playbook::maintains(playbook) || (unfinished && unfinished->playbook == playbook.name);
  auto& recovered = session.recovered;
  while (auto review = review_recovery_restart(session, playbook)) {
    recovered.insert(review->fault->node);
    std::vector<std::string> others;
    for (const auto& node : session.plan.nodes) {
      if (session.plan.is_selected(node.name) && !recovered.contains(node.name))
        others.push_back(node.name);
    }
    const bool is_last = others.empty() && !needs_run;
    if (is_last) review->paused_run = unfinished;

    auto hop = run_recovery_restart(session, playbook, *review, yes, options);
    const auto* summary = std::get_if<RunSummary>(&hop);
    if (is_last || summary == nullptr || summary->reason != run::Reason::succeeded) return hop;
    if (summary->is_asked_to_stop)
      return output::fail(session.settings.output,
                          run::Reason::interrupted,
                          "stopped after the restart of " + review->fault->node);
    options.deadline = summary->deadline;
    if (!others.empty() && !playbook::maintains(playbook)) session.plan.only = others;
    if (session.settings.output == output::Output::text) output::print("\n");
  }
  return std::nullopt;
}

}  // namespace

Hop run_next_hop(Session& session, PromptOptions prompt, RunOptions options) {
  const auto playbook = load_playbook(session);
  if (!playbook) return run::kUsageError;
  while (true) {
    if (const int exit_code = verify_start(session, options)) return exit_code;
    const auto unfinished = read_unfinished_run(session, options.take_over);
    if (!unfinished.obstacle.empty())
      return output::fail(session.settings.output, run::Reason::locked, unfinished.obstacle);
    MonitoringProxy proxy(session);
    if (const int exit_code = proxy.open(prompt.yes)) return exit_code;
    if (auto hop =
            restart_faulty_servers(session, *playbook, unfinished.record, prompt.yes, options))
      return *std::move(hop);
    if (const auto& record = unfinished.record) {
      const auto& operation = operation_for(playbook->name);
      if (const int exit_code = operation.settle(session, *record, prompt.yes, options))
        return exit_code;
    }

    // Plan and check.
    auto review = review_cluster(session, *playbook, unfinished);
    findings::append(review.findings, check_pauses(review, options));
    // Nothing blocked the attempt with the temporary node.
    for (auto& finding : review.findings) {
      if (!prompt.network_advice.empty() && findings::blocks(finding, review.plan.policy.accept))
        finding.remedy = prompt.network_advice;
    }
    findings::append(review.findings, prompt.inherited);
    if (auto end = end_hop_without_question(session, review, prompt, options))
      return *std::move(end);
    if (const auto exit_code = end_without_question(session, review)) return *exit_code;
    const auto reviewed_at = session.clock->now();

    // Confirm. The answer also holds for the next attempt.
    auto hop = session.with(review.plan);
    if (const int exit_code = confirm_review(hop, *playbook, review, prompt, options))
      return exit_code;
    auto& temp_node = session.plan.temp_node;
    session.plan.policy.accept = hop.plan.policy.accept;
    if (temp_node) temp_node->use = hop.plan.temp_node->use;
    // Review again: the download needed confirmation, so the binary has not been checked yet.
    if (!review.subjects_of(release::kMirrorUnencrypted).empty()) continue;

    // Run.
    const bool may_wait_first = run::waits_before_first_step(review.preview.steps) &&
                                !(options.approve.empty() && options.hold_while.empty());
    options.is_checked = !may_wait_first && session.clock->now() - reviewed_at < kMaxAgeOfReview;
    auto attempt = options;
    attempt.will_retry = [&](const auto& state) {
      return has_failed_for_temp_node(hop.plan, state);
    };
    auto summary = proxy.after(execute_after_previous(hop, make_new_run(review), attempt));
    const auto state = run::fold(summary.events);
    if (summary.is_asked_to_stop || !attempt.will_retry(state)) return summary;

    const auto crash = suspect_target(session, hop.plan, state);
    const auto advice = find_network_advice(session, summary);
    if (findings::blocking(crash, hop.plan.policy.accept).empty()) {
      output::print_error("continuing without the temporary node" +
                          (advice.empty() ? "" : ". " + advice));
    }
    options.deadline = summary.deadline;
    temp_node->use = plan::TempNode::Use::never;
    session.poller->remove(temp_node->node.name);
    prompt = {.yes = prompt.yes, .inherited = prompt.inherited, .network_advice = advice};
    if (advice.empty()) findings::append(prompt.inherited, suspect_edited_config(review));
    findings::append(prompt.inherited, crash);
  }
}

}  // namespace commands
