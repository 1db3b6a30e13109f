// SPDX-License-Identifier: Apache-2.0
#include "commands/review.h"

#include "base/text.h"
#include "base/wait.h"
#include "base/without_repeats.h"
#include "checks/check_table.h"
#include "checks/gate_preview.h"
#include "checks/jetstream_checks.h"
#include "checks/version_facts.h"
#include "cluster/cluster_diagnosis.h"
#include "cluster/io/confirm_problems.h"
#include "cluster/replication.h"
#include "cluster/restart_risks.h"
#include "cluster/snapshot_summary.h"
#include "commands/advisory_text.h"
#include "commands/known_builds.h"
#include "commands/monitoring_proxy.h"
#include "commands/operations/operation.h"
#include "commands/partial_upgrade.h"
#include "commands/release_advice.h"
#include "commands/rollback_review.h"
#include "commands/unfinished_run.h"
#include "commands/unmatched_names.h"
#include "commands/way_back.h"
#include "config/authentication_cost.h"
#include "config/read_config.h"
#include "config/temp_node_config.h"
#include "gates/unhealthy_assets.h"
#include "output/findings_text.h"
#include "output/overview.h"
#include "output/run_summary.h"
#include "plan/temp_node.h"
#include "platform/fact_cache.h"
#include "platform/for_each_node_parallel.h"
#include "playbook/drain_policy.h"
#include "playbook/outage.h"
#include "playbook/render.h"
#include "playbook/repair.h"
#include "playbook/temp_node_choice.h"
#include "release/complete_releases.h"
#include "rules/catalog.h"
#include "run/history_entry.h"
#include "run/recovery_options.h"

#include <algorithm>
#include <functional>
#include <mutex>
#include <set>

#include <fmt/format.h>
#include <unistd.h>

namespace commands {

const findings::Kind kNoTempNode(
    {.id = "no-temp-node",
     .severity = findings::Severity::note,
     .why = "The run continues without the temporary node, and any resulting risks are reported "
            "separately.",
     .explanation = "natsctl uses the temporary node to access all accounts and, in a small "
                    "cluster, to serve clients while a server restarts. If the node cannot be "
                    "started, natsctl continues without it, unless the plan sets `temp_node: { "
                    "use: always }` or the node is needed to monitor the servers."});

namespace {

using output::ids_with;

// Time between two samples. A message missing from a replica only in the first sample is still
// being replicated; a message missing in both is reported.
constexpr base::nanoseconds kTimeBetweenSamples = std::chrono::milliseconds(300);

constexpr std::size_t kMaxNamedSubjects = 3;

const findings::Kind kNotMonitored(
    {.id = "not-monitored",
     .severity = findings::Severity::note,
     .why = "natsctl has not checked the cluster's health, clients or streams.",
     .explanation =
         "natsctl uses a temporary node to monitor servers that have no monitoring port. Read-only "
         "commands do not start this node. `natsctl upgrade` offers to start it, completes the "
         "checks, and removes the node again if you decline the upgrade."});

// Returns the value of --accept for these risks. It names their subjects unless there are many.
std::string value_that_accepts(const findings::Findings& risks,
                               const std::vector<std::string>& ids) {
  std::vector<std::string> entries;
  for (const auto& id : ids) {
    for (const auto& risk : findings::with_id(risks, id))
      entries.push_back(findings::entry_for(risk));
  }
  return findings::value_that_accepts(entries, kMaxNamedSubjects);
}

// Returns the commands that cure the problems for which the run is refused.
std::vector<cluster::RemedyCommand> commands_for(const findings::Findings& blocking,
                                                 std::vector<cluster::Diagnosis> problems) {
  std::erase_if(problems, [&](const cluster::Diagnosis& problem) {
    return std::ranges::count(blocking, problem.node, &findings::Finding::subject) == 0;
  });
  auto commands = cluster::commands_of(problems);
  if (!findings::with_id(blocking, cluster::kStreamDamaged.id).empty())
    commands.push_back(run::repair_command());
  return commands;
}

// Formats the findings, with a footer on hidden notes and how to get details. The footer also
// explains the terms in the overview, which has been printed above the findings.
std::string findings_section(const Settings& settings,
                             const VerdictContext& context,
                             const findings::Findings& found,
                             const findings::Acceptances& accepted) {
  const auto terminal = settings.terminal();
  auto text = output::findings_text(found, accepted, terminal);
  const auto commands = commands_for(findings::blocking(found, accepted), context.problems);
  if (const auto lines = remedies_text(settings, commands); !lines.empty()) text += "\n" + lines;
  if (!text.empty()) text += "\n";

  std::vector<std::string> sentences;
  const auto notes = output::count_hidden_notes(found);
  if (notes > 0 && !settings.verbose) {
    sentences.push_back(fmt::format(
        "{} (-v shows {}).", base::count_of(notes, "note"), notes == 1 ? "it" : "them"));
  }
  if (auto legend = output::explain_accounts(context.overview + text); !legend.empty())
    sentences.push_back(std::move(legend));
  if (!text.empty()) sentences.emplace_back("Details: natsctl explain ID");
  if (sentences.empty()) return text;
  return text + terminal.paint(output::Color::dim, base::join(sentences, " ")) + "\n";
}

// Describes what must happen before the command can continue.
std::string format_verdict(const findings::Findings& found,
                           const findings::Findings& blocking,
                           const Settings& settings) {
  const auto terminal = settings.terminal();
  if (const auto unseen = findings::with_id(found, kNotMonitored.id);
      blocking.empty() && !unseen.empty()) {
    return output::wrap(terminal.paint(output::Color::yellow, "preflight incomplete:") + " " +
                            unseen.front().what + " " + unseen.front().remedy,
                        terminal.width);
  }
  if (blocking.empty()) return terminal.paint(output::Color::green, "preflight passed") + "\n";

  const auto errors = ids_with(findings::Severity::error, blocking);
  const auto risks = ids_with(findings::Severity::risk, blocking);
  if (!errors.empty()) {
    return terminal.paint(output::Color::red,
                          fmt::format("Resolve {}, and run this command again.",
                                      base::count_of(errors.size(), "error"))) +
           "\n";
  }

  auto arguments = settings.arguments;
  arguments.insert(arguments.end(), {"--accept", value_that_accepts(blocking, risks)});
  return fmt::format("Resolve {}, or accept {} with:\n  {}\n",
                     base::count_of(risks.size(), "risk"),
                     risks.size() == 1 ? "it" : "them",
                     run::command_line(settings.state_dir_option(), arguments));
}

ReleasePath choose_release_path(const Session& session,
                                const playbook::Playbook& playbook,
                                const cluster::Snapshot& now) {
  const auto& plan = session.plan;
  if (playbook.release != playbook::ReleaseChange::any) return {.releases = {plan.release}};
  const auto facts = checks::version_facts(plan, now, config::read_server_configs(plan));
  return choose_path(plan, facts, [&](const plan::Release& release) {
    return checks::check_release_on_path(
        with_release(plan, release), {session.executors, *session.poller}, download_options());
  });
}

// Adds the findings of the later hops. If a release is unavailable, drops the compatibility rule
// findings, which would distract from that error.
void add_findings_of_path(Review& review) {
  auto& found = review.findings;
  for (const auto& finding : review.path.findings) {
    if (!std::ranges::contains(found, finding)) found.push_back(finding);
  }
  if (findings::with_id(found, release::kReleaseUnavailable.id).empty()) return;
  std::erase_if(found,
                [](const auto& finding) { return rules::catalog().find(finding.id) != nullptr; });
}

// Determines which Pods still need a restart. A restart by an unfinished run counts only if the Pod
// template has not changed since.
void mark_up_to_date_pods(const Session& session, plan::ClusterView& view) {
  for (auto& [name, node] : view.nodes) {
    if (!node.has_template || !session.plan.is_member(name)) continue;
    const auto facts = session.executors.at(name)->facts();
    if (!facts) continue;
    node.machine = facts->machine;
    if (facts->is_outdated) {
      view.left_over.restarted.erase(name);
    } else if (session.source.only_outdated) {
      view.left_over.restarted.insert(name);
    }
  }
}

// Returns the streams and consumers that fit into the scaling budget, or nullopt if all do.
std::optional<std::vector<std::string>> select_within_budget(const Review& review,
                                                             const plan::ShortOutages& outages) {
  cluster::ReplicationContext context{.short_outages = outages};
  if (review.predecessor) {
    for (const auto& [key, original] : review.predecessor->scaled)
      context.scaled.insert(key);
  }
  const auto candidates = cluster::replication_candidates(review.plan, review.now, {}, context);
  if (!cluster::exceeds_budget(candidates)) return std::nullopt;
  return cluster::total_of(candidates).names;
}

// Returns the members whose R1 and R2 streams need no additional replicas.
plan::ShortOutages find_short_outages(const Review& review,
                                      const Session& session,
                                      const playbook::Playbook& playbook,
                                      const plan::ClusterView& view) {
  const auto& plan = review.plan;
  const auto steps = playbook::make_preview(plan, playbook, view).steps;
  auto outages = session.is_for_runbook ? playbook::find_unscaled_members(plan, view)
                                        : playbook::find_short_outages(plan, steps, view);
  if (outages.empty()) return outages;

  std::vector<const plan::Node*> nodes;
  for (const auto& [name, outage] : outages)
    nodes.push_back(plan.find(name));
  const auto configs = config::read_server_configs(nodes, playbook::file_source_of(steps));
  std::mutex mutex;
  platform::for_each_node_parallel(nodes, [&](const plan::Node& node) {
    const auto& config = configs.at(node.name);
    const auto host = session.executors.at(node.name)->facts();
    if (config && host && !checks::restarts_without_store(node, review.now, *config, *host)) return;
    const std::lock_guard lock(mutex);
    outages.erase(node.name);
  });
  return outages;
}

// If a reload fails to restore the missing routes, reverting it cannot bring back a healthy cluster.
void relax_recovery_gates(playbook::Steps& steps) {
  for (auto& [node, recovery] : steps.recovery) {
    for (auto& step : recovery) {
      if (step.gate) step.gate->conditions = {"identity-matches-plan"};
    }
  }
}

// Selects the streams to scale, compiles the steps, gets the releases that they need, and checks all
// of that.
void check_steps(Review& review,
                 const Session& session,
                 const playbook::Playbook& playbook,
                 plan::ClusterView view) {
  using release::ReleaseFor;
  auto outages = find_short_outages(review, session, playbook, view);
  const auto within_budget = select_within_budget(review, outages);
  // The checks cannot see how much of the budget an unfinished run has used.
  auto& keep_online = review.plan.policy.jetstream.keep_online;
  if (within_budget && review.predecessor && !review.predecessor->scaled.empty())
    keep_online = within_budget;
  cluster::allow_short_outages(view, std::move(outages), review.plan, review.now);

  review.preview = playbook::make_preview(review.plan, playbook, view);
  if (view.reloads_together && cluster::has_missing_route(review.plan, review.now))
    relax_recovery_gates(review.preview.steps);
  const auto& steps = review.preview.steps;
  const auto who =
      playbook::operation_of(steps).is_rolling ? ReleaseFor::all : ReleaseFor::temp_node;
  review.findings = release::complete_releases(
      review.plan, review.now, session.executors, download_options(), who);
  findings::append(review.findings,
                   checks::check_before_run(
                       review.plan, steps, review.now, {session.executors, *session.poller}));

  keep_online = session.plan.policy.jetstream.keep_online;
  review.kept_online =
      within_budget ? std::optional(review.subjects_of(checks::kStreamCopied)) : std::nullopt;
}

// The temporary node is best effort (I29). If an error goes away without the node, the node is
// omitted.
void omit_temp_node_that_cannot_run(Review& review,
                                    const Session& session,
                                    const playbook::Playbook& playbook,
                                    const plan::ClusterView& view) {
  const auto temp = review.plan.temp_node;
  if (!temp || temp->use != plan::TempNode::Use::automatic ||
      playbook::runs_temp_node(review.plan, view) ||
      plan::is_watched_through_temp_node(review.plan))
    return;

  auto errors = review.findings;
  std::erase_if(errors, [&](const findings::Finding& finding) {
    return finding.severity != findings::Severity::error || review.plan.is_member(finding.subject);
  });
  if (errors.empty()) return;

  auto without = review;
  without.plan.temp_node->use = plan::TempNode::Use::never;
  check_steps(without, session, playbook, view);
  std::erase_if(errors,
                [&](const auto& error) { return std::ranges::contains(without.findings, error); });
  const bool has_new_error = std::ranges::any_of(without.findings, [&](const auto& finding) {
    return finding.severity == findings::Severity::error &&
           !std::ranges::contains(review.findings, finding);
  });
  if (errors.empty() || has_new_error) return;

  session.poller->remove(temp->node.name);
  review = std::move(without);
  review.preview.steps.temp_node = temp->node.name + " is not used because it cannot be started";
  for (const auto& error : errors)
    review.findings.push_back(kNoTempNode.at(temp->node.name, error.what, error.remedy));
}

// Adds what would block the servers that --only leaves for later, so that an upgrade that cannot be
// finished does not begin (I24).
void add_findings_of_rest(Review& review,
                          const Session& session,
                          const playbook::Playbook& playbook,
                          const plan::ClusterView& view) {
  // A rollback leaves out the servers that the change has not touched, and has no later part.
  if (session.settings.command == run::kRollbackCommand || servers_left_behind(review).empty())
    return;
  auto whole = review;
  whole.plan.only.clear();
  check_steps(whole, session, playbook, view);
  for (auto& finding : whole.findings) {
    if (finding.severity == findings::Severity::note ||
        std::ranges::contains(findings::with_id(review.findings, finding.id),
                              finding.subject,
                              &findings::Finding::subject))
      continue;
    finding.what += " This concerns the servers that --only leaves for later.";
    review.findings.push_back(std::move(finding));
  }
}

// This function and the following ones return 0 to continue, or an exit code.
int show_rehearsal(const Settings& settings, const RehearsalResult& result) {
  if (const int exit_code = output::fail_if_interrupted(settings.output)) return exit_code;
  if (settings.output == output::Output::text)
    output::print(output::wrap(result.text, settings.terminal().width));
  return run::kSuccess;
}

int require_rehearsal(const Settings& settings, const RehearsalResult& result) {
  if (const int exit_code = show_rehearsal(settings, result)) return exit_code;
  if (result.reason == run::Reason::succeeded) return run::kSuccess;
  const bool is_shown = settings.output == output::Output::text;
  return output::fail(
      settings.output, result.reason, is_shown ? "nothing was changed" : result.text);
}

int ask_question(const Session& session, const Confirmation& confirmation, std::size_t risks) {
  const auto& settings = session.settings;
  const auto action = with_target(confirmation.action, session.target()) +
                      (risks == 0 ? "" : " and accept " + base::count_of(risks, "risk"));
  const auto& time = confirmation.time_of_rehearsal;
  if (!time || settings.output != output::Output::text || !output::can_ask())
    return output::ask_to_confirm(action + "?");
  output::print_line("Enter r to rehearse on a local copy first, which takes about " +
                     playbook::format_estimate(*time) + ".");
  return output::ask_to_confirm(action + "?", [&](std::string& question) {
    const auto result = confirmation.rehearse();
    const bool has_failed = result.reason == run::Reason::rehearsal_failed;
    question = action + (has_failed ? ", even though the rehearsal failed?" : "?");
    return show_rehearsal(settings, result);
  });
}

}  // namespace

cluster::Snapshot poll_between_elections(const Session& session) {
  constexpr auto kMaxElectionTime = std::chrono::seconds(10);
  std::set<std::string> seen;
  cluster::Snapshot now;
  const auto poll = [&] {
    now = session.poller->fetch();
    for (const auto& [node, sample] : now.nodes) {
      if (sample.varz) seen.insert(node);
      if (sample.is_port_closed()) seen.erase(node);
    }
  };

  poll();
  session.clock->wait(kTimeBetweenSamples, session.settings.graceful());
  const auto is_cluster_stable = [&] {
    poll();
    const auto was_seen = [&](const plan::Node& node) { return seen.contains(node.name); };
    const auto is_off = [&](const plan::Node& node) {
      return cluster::diagnose(now, node.name).health == cluster::Health::jetstream_disabled;
    };
    return !std::ranges::all_of(session.plan.nodes, was_seen) ||
           std::ranges::any_of(session.plan.nodes, is_off) ||
           checks::preview_gate(
               {"healthz-ok", "meta-leader-agreed", "raft-groups-have-leader"}, session.plan, now)
               .empty();
  };

  const base::ProgressScope progress(base::without_repeats(output::print_error));
  // However the wait ends, the checks report what the last poll shows.
  static_cast<void>(
      base::wait_until({"waiting for a leader to be elected or a busy server to respond",
                        kMaxElectionTime,
                        kTimeBetweenSamples},
                       is_cluster_stable));
  return cluster::confirm_problems(*session.poller, session.plan, std::move(now));
}

rules::AdvisoryChange Review::advisories() const {
  const auto versions = versions_of(path);
  return advisories_of_change(now, versions.empty() ? plan.release.version : versions.back());
}

std::string overview_of_target(const Session& session) {
  const auto* target = session.target();
  return output::overview_row(
      "target", target ? target->describe(kMaxNamedSubjects) : "", session.settings.terminal());
}

std::string overview_of(const Session& session, const Review& review, run::Approve approve) {
  const bool has_controller =
      !session.executors.at(review.plan.nodes.front().name)->describe_controller().empty();
  return operation_for(review).overview(session, review) + overview_of_target(session) +
         overview_of_way_back(session, review) +
         (has_controller
              ? output::wrap(
                    "The natsctl controller manages this StatefulSet. It waits for this "
                    "run, and then rolls out the Pod template again if the servers differ from it.",
                    session.settings.terminal().width)
              : "") +
         output::overview_of_approval(approve, review.preview.steps, session.settings.terminal());
}

void announce_review(const Settings& settings) {
  if (settings.output == output::Output::text &&
      ::isatty(::fileno(output::console().errors())) == 1)
    output::print_error("checking the cluster (read-only)");
}

std::string remedies_text(const Settings& settings,
                          const std::vector<cluster::RemedyCommand>& commands) {
  return output::commands_text(
      run::remedy_options(commands, settings.cluster_arguments, settings.state_dir_option()),
      settings.terminal());
}

std::vector<std::string> Review::subjects_of(const findings::Kind& kind) const {
  std::vector<std::string> subjects;
  for (const auto& finding : findings::with_id(findings, kind.id))
    subjects.push_back(finding.subject);
  return subjects;
}

bool Review::has_error() const {
  return !ids_with(findings::Severity::error, findings).empty();
}

Review review_cluster(const Session& session,
                      const playbook::Playbook& playbook,
                      const run::Leases::Status& unfinished) {
  operation_for(playbook.name).wait_before_review(session);
  const auto now = poll_between_elections(session);
  platform::invalidate_cached_facts();
  const platform::FactCacheScope cached_facts;
  const auto path = choose_release_path(session, playbook, now);
  const bool has_hops = path.releases.size() > 1;
  const auto succession = decide_takeover(unfinished.record, playbook);

  Review review{.plan = has_hops ? with_release(session.plan, path.releases.front()) : session.plan,
                .playbook = playbook.name,
                .now = has_hops ? poll_between_elections(session) : now,  // downloads take time
                .path = path,
                .predecessor = succession.taken_over,
                .paused_run = succession.left_paused};

  const auto& plan = review.plan;
  auto view = cluster::observe(plan, review.now);
  if (review.predecessor) view.left_over = left_over_of(*review.predecessor, playbook, view);
  if (review.predecessor || session.source.only_outdated || playbook::maintains(playbook))
    mark_up_to_date_pods(session, view);
  if (!playbook::maintains(playbook))
    view.left_over.restarted.insert(session.recovered.begin(), session.recovered.end());
  operation_for(playbook.name).examine(session, review, view);
  // This check queries every host, so run it only if the temporary node will take clients.
  if (plan.temp_node && playbook::choose_temp_node(plan, view).use)
    view.can_share_temp_node =
        config::can_share_temp_node(plan, config::read_server_configs(plan), session.poller.get());
  if (playbook::has_many_clients(cluster::total_clients(review.now)))
    view.has_costly_authentication = config::has_costly_authentication(plan);

  check_steps(review, session, playbook, view);
  omit_temp_node_that_cannot_run(review, session, playbook, view);
  add_findings_of_rest(review, session, playbook, view);
  add_findings_of_path(review);
  findings::append(review.findings, check_partial_upgrade(review));
  findings::append(review.findings, check_rollback_run(session, review));
  findings::append(review.findings, check_known_builds(session, review));
  findings::append(review.findings, to_findings(session.missing));
  add_restore_commands(review, session);

  // If another run is active, it may have caused these findings, and their remedies would disrupt
  // it.
  if (!unfinished.obstacle.empty()) review.findings.clear();
  findings::append(review.findings, check_take_over(unfinished, plan, playbook));
  return review;
}

int review_unmonitored(Session& session) {
  auto found = checks::check_release_on_path(
      session.plan, {session.executors, *session.poller}, download_options());
  findings::append(found, to_findings(session.missing));
  found.push_back(kNotMonitored.at(
      {},
      name_unmonitored_members(session.plan) +
          " no monitoring port, so natsctl cannot check health, clients or streams.",
      "`natsctl upgrade` offers to check the servers through a temporary node before it changes "
      "anything."));
  if (const int exit_code = output::fail_if_interrupted(session.settings.output)) return exit_code;
  return print_verdict(session.settings, found, session.plan.policy.accept);
}

int verify_names(const Session& session, const Review& review) {
  auto verified = operation_for(review).verify_names(session, review);
  if (verified) verified = verify_names_match(session, review.now);
  if (verified) return run::kSuccess;
  return output::fail(session.settings.output, run::Reason::usage_error, verified.error().what);
}

int print_verdict(const Settings& settings,
                  const findings::Findings& found,
                  const findings::Acceptances& accepted,
                  const VerdictContext& context) {
  const auto& advice = context.advice;
  const auto blocking = findings::blocking(found, accepted);
  const auto reason = blocking.empty() ? run::Reason::succeeded : run::Reason::findings;
  if (settings.output == output::Output::text) {
    output::print(findings_section(settings, context, found, accepted) +
                  format_verdict(found, blocking, settings) +
                  (advice ? "\n" + advice_text(*advice, settings) : ""));
  } else {
    auto json = base::Json::object({{"reason", id_of(reason)},
                                    {"exit_code", exit_code_of(reason)},
                                    {"findings", output::findings_json(found, accepted)}});
    if (advice) json.set("advice", advice_json(*advice));
    for (const auto& [key, value] : context.json.fields())
      json.set(key, value);
    output::print_line(settings.output == output::Output::json ? json.dump_pretty() : json.dump());
  }
  return exit_code_of(reason);
}

int confirm(Session& session, const Confirmation& confirmation) {
  const auto& settings = session.settings;
  const auto& found = confirmation.findings;
  auto& accepted = session.plan.policy.accept;
  const auto open = findings::blocking(found, accepted);
  const bool is_text = settings.output == output::Output::text;
  if (is_text) output::print(confirmation.overview + "\n");

  // JSON output shows no risks before the prompt, so a confirmation cannot accept them.
  const bool can_accept = is_text && !confirmation.is_confirmed && output::can_ask();
  if (!ids_with(findings::Severity::error, open).empty() || (!open.empty() && !can_accept))
    return print_verdict(
        settings,
        found,
        accepted,
        {.overview = confirmation.overview,
         .problems = cluster::find_problems(session.plan, session.poller->cached())});
  if (is_text)
    output::print(findings_section(settings, {.overview = confirmation.overview}, found, accepted));

  // Skip the rehearsal if the confirmation prompt would then fail for lack of a terminal.
  if (confirmation.rehearse && !confirmation.time_of_rehearsal &&
      (confirmation.is_confirmed || output::can_ask())) {
    if (const int exit_code = require_rehearsal(settings, confirmation.rehearse()))
      return exit_code;
  }
  if (!confirmation.is_confirmed) {
    if (const int exit_code =
            ask_question(session, confirmation, ids_with(findings::Severity::risk, open).size()))
      return exit_code;
  }

  for (const auto& risk : open)
    accepted.add(findings::entry_for(risk));
  gates::tolerate_unhealthy_streams(accepted, found, session.poller->cached());
  return run::kSuccess;
}

}  // namespace commands
