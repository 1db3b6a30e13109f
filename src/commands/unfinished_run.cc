// SPDX-License-Identifier: Apache-2.0
#include "commands/unfinished_run.h"

#include "actions/common/server.h"
#include "base/host_name.h"
#include "base/proc.h"
#include "base/text.h"
#include "base/user_name.h"
#include "base/wait.h"
#include "base/without_repeats.h"
#include "commands/operations/operation.h"
#include "gates/conditions.h"
#include "nats/version.h"
#include "output/console.h"
#include "output/overview.h"
#include "playbook/maintenance.h"
#include "playbook/reload.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <unistd.h>

namespace commands {

namespace {

constexpr auto kTimeToBecomeHealthy = std::chrono::minutes(1);

const findings::Kind kUnfinishedRun(
    {.id = "unfinished-run",
     .severity = findings::Severity::risk,
     .why = "A new run would use the cluster's current state as its baseline, hiding any damage "
            "from the earlier run.",
     .explanation = "The servers hold the record of an unfinished run. Normally, repeating the "
                    "same command from any machine finishes that run. This is risky if the run "
                    "failed a check, because a new run cannot compare against the original state. "
                    "It is also risky if the run stopped partway through moving a server to a "
                    "different version, because that server may pick up the other version at its "
                    "next start.\n\nThe operator who started the run can use `natsctl resume` or "
                    "`natsctl abort` instead. After a takeover, neither command has any effect."});

const findings::Kind kUnfinishedRollback(
    {.id = "unfinished-rollback",
     .severity = findings::Severity::risk,
     .why = "This command would end the rollback, and could bring back the problem that caused it.",
     .explanation =
         "An operator or a failed check started a rollback, which was interrupted. This command "
         "would take over that run without finishing the rollback. `natsctl status` shows how to "
         "finish it.\n\nAccept this risk if the reason for the rollback is gone."});

const findings::Kind kRunInProgress(
    {.id = "run-in-progress",
     .severity = findings::Severity::error,
     .why = "Only one natsctl process can change a cluster at a time.",
     .explanation =
         "Another natsctl process holds the lease on these servers, and renews it while running. "
         "If that process dies or loses its network connection, the lease expires after two "
         "minutes. Repeating the same command then finishes the run."});

const findings::Kind kOtherRunUnfinished(
    {.id = "other-run-unfinished",
     .severity = findings::Severity::error,
     .why = "This command would take over the other run without finishing it.",
     .explanation = "A config reload or server replacement cannot start while another run is "
                    "unfinished. Finish or abort the other run first. Servers that are already on "
                    "the new version stay on it.\n\nA repair can run while another run is paused. "
                    "If the repair stops partway, repeat it before doing anything else."});

// Returns the PID and the start time, as in "4711.123456", because PIDs are reused.
std::string name_of_process(std::int64_t pid) {
  const auto id = base::identify(static_cast<int>(pid));
  return id ? fmt::format("{}.{}", id->pid, id->start_ticks) : "";
}

bool is_alive(const std::string& process) {
  const auto pid = base::parse_int(base::split(process, '.').front());
  return pid && name_of_process(*pid) == process;
}

std::string as_sentence(std::string text) {
  text.front() = static_cast<char>(std::toupper(text.front()));
  return text + ".";
}

std::string how_to_finish_rollback(const run::RunRecord& record) {
  if (record.previous_release.empty())
    return fmt::format(
        "To finish the rollback, ask {} to resume it, or reload the previous config and accept {}.",
        record.user,
        kUnfinishedRollback.id);
  return "To finish the rollback, run natsctl rollback with this cluster's plan or location.";
}

bool finishes_rollback(const run::RunRecord& record,
                       const plan::Plan& plan,
                       const playbook::Playbook& playbook) {
  if (record.previous_release.empty()) return playbook::restores_files(playbook);
  return playbook.release != playbook::ReleaseChange::none &&
         plan.release.version == record.previous_release;
}

bool has_rejoined(const Session& session, const std::string& node) {
  const playbook::Step step{.id = {}, .action = "restart-node", .node = node};
  const auto now = session.poller->fetch();
  return gates::all_met(gates::evaluate({"full-mesh",
                                         "route-pools-complete",
                                         "healthz-ok",
                                         "meta-peers-current",
                                         "raft-groups-have-leader",
                                         "replicas-current"},
                                        {session.plan, step, now, {}, session.clock->now()}));
}

// Returns false if the server is down and is not being restarted.
bool wait_for_last_restart(Session& session, const run::RunRecord& record) {
  const auto& node = record.node_in_progress;
  if (!session.plan.is_member(node)) return true;
  const base::ProgressScope scope(base::without_repeats(output::print_error));
  bool is_down = false;
  const auto is_over = [&]() -> base::Result<bool> {
    const auto facts = TRY(session.executors.at(node)->facts());
    is_down = !facts.running && !facts.is_restarting;
    return !facts.is_restarting;
  };
  const auto limit = actions::drain_limit(session.plan, *session.plan.find(node));
  if (!base::wait_until({"waiting for " + node + " to restart", limit}, is_over) || is_down)
    return !is_down;
  // After a timeout, the preflight checks report the server.
  static_cast<void>(
      base::wait_until({"waiting for " + node + " to become healthy", kTimeToBecomeHealthy},
                       [&] { return has_rejoined(session, node); }));
  return true;
}

// Reports whether the run has stopped at a point from which a new run cannot safely continue.
findings::Findings check_progress(const run::RunRecord& record,
                                  const plan::Plan& plan,
                                  const playbook::Playbook& playbook) {
  if (!record.failed_step.empty()) {
    return {kUnfinishedRun.at(
        record.run,
        fmt::format("An earlier run failed at step {}.", record.failed_step),
        fmt::format(
            "See the run's report for the cause. User {} can continue the run with natsctl resume.",
            record.user))};
  }

  if (record.node_in_progress.empty()) return {};
  const bool is_member = plan.is_member(record.node_in_progress);
  const bool has_begun = record.server_ids.contains(record.node_in_progress);
  // A rollback has its own risk.
  if (is_member && (record.is_rolling_back() || record.release == plan.release.version ||
                    (!has_begun && playbook::maintains(playbook))))
    return {};
  return {kUnfinishedRun.at(
      record.run,
      fmt::format("An earlier run stopped while changing {}.", record.node_in_progress),
      is_member ? fmt::format("Finish the upgrade to {} first.", record.release)
                : "That server is not in the current plan. Start it, or add it to the plan.")};
}

// Only the journal shows whether an abort was in progress, so `resume` comes first.
std::string how_to_continue(const run::RunRecord& record) {
  if (record.is_rolling_back() && record.previous_release.empty())
    return how_to_finish_rollback(record);
  auto text = record.user + " can continue it with natsctl resume.";
  if (record.is_rolling_back() || !record.failed_step.empty()) return text;
  if (record.direction == run::Direction::unknown)
    text += " An older natsctl started it, and did not record whether it is being rolled back.";
  // The record is untrusted, so only a valid version becomes part of the command.
  const bool is_downgrade = record.playbook == "downgrade";
  const auto command =
      changes_version(record)
          ? fmt::format("run natsctl {} --to {} for this cluster",
                        is_downgrade ? "rollback" : "upgrade",
                        record.final_release.empty() ? record.release : record.final_release)
          : "repeat the " + record.playbook + " with the same options";
  // A run that has ended, and cannot be resumed, leaves such a record too.
  if (!record.is_under_way() && record.has_leftovers())
    return fmt::format("To complete the change, {}.", command);
  return fmt::format("{} To complete the original change from any machine, {}.", text, command);
}

}  // namespace

run::LeaseOptions lease_options(const std::string& run, bool take_over) {
  return {.self = {.run = run,
                   .user = base::user_at_host(),
                   .host = base::host_name(),
                   .process = name_of_process(::getpid())},
          .is_alive = is_alive,
          .take_over = take_over};
}

run::Leases::Status read_unfinished_run(Session& session, bool take_over) {
  auto status =
      run::Leases(session.plan, session.executors, *session.clock, lease_options("", take_over))
          .read();
  return status ? *std::move(status) : run::Leases::Status();
}

int complete_last_restart(Session& session,
                          const run::RunRecord& record,
                          bool yes,
                          const RunOptions& options) {
  if (wait_for_last_restart(session, record)) return run::kSuccess;
  const auto& node = record.node_in_progress;
  output::print_error(
      fmt::format("{} is down; it was being restarted by {}", node, describe_run(record)));
  if (const int exit_code =
          yes ? run::kSuccess
              : output::ask_to_confirm(with_target("Start " + node, session.target()) + "?"))
    return exit_code;

  NewRun start;
  start.playbook = start.command = "restart-node";
  start.verified = node + " is running again";
  start.steps.list = {
      {.id = playbook::step_id(node, start.command), .action = start.command, .node = node}};
  auto without_probe = options;
  without_probe.traffic = RunOptions::Traffic::optional;
  if (const int exit_code = execute_run(session, start, without_probe).exit_code())
    return exit_code;
  wait_for_last_restart(session, record);
  return run::kSuccess;
}

TakeoverDecision decide_takeover(const std::optional<run::RunRecord>& record,
                                 const playbook::Playbook& playbook) {
  if (!record) return {};
  if (record->paused_run) return {.taken_over = record, .left_paused = *record->paused_run};
  const bool stays_paused =
      record->playbook != playbook.name && record->is_under_way() &&
      operation_for(playbook.name).other_run() == Operation::OtherRun::leaves_paused;
  return stays_paused ? TakeoverDecision{.left_paused = record}
                      : TakeoverDecision{.taken_over = record};
}

plan::LeftOver left_over_of(const run::RunRecord& record,
                            const playbook::Playbook& playbook,
                            const plan::ClusterView& view) {
  plan::LeftOver left{.node_in_progress = record.node_in_progress,
                      .has_added_replicas = !record.scaled.empty()};
  if (record.is_rolling_back()) return left;  // a restart does not show which way it went
  if (playbook.name == playbook::kEviction)
    return left;  // the same Pod may be evicted again from its next Kubernetes node
  for (const auto& [node, id] : record.server_ids) {
    const auto now = view.nodes.find(node);
    if (record.playbook == playbook.name && now != view.nodes.end() && now->second.reachable &&
        now->second.server_id != id)
      left.restarted.insert(node);
  }
  return left;
}

findings::Findings check_take_over(const run::Leases::Status& status,
                                   const plan::Plan& plan,
                                   const playbook::Playbook& playbook) {
  if (!status.obstacle.empty()) return {kRunInProgress.at("", as_sentence(status.obstacle))};

  const auto record = decide_takeover(status.record, playbook).taken_over;
  const bool is_other = record && record->playbook != playbook.name;
  if (is_other && record->paused_run) {
    return {kOtherRunUnfinished.at(record->run,
                                   fmt::format("An earlier {} is not finished.", record->playbook),
                                   "Repeat the command that started that run.")};
  }
  if (is_other && !record->server_ids.empty() &&
      operation_for(playbook.name).other_run() == Operation::OtherRun::refuses) {
    return {kOtherRunUnfinished.at(
        record->run,
        "An earlier run changed servers and is not finished.",
        record->is_rolling_back()
            ? how_to_finish_rollback(*record)
            : fmt::format("Repeat that run's command, or ask {} to end it with natsctl abort.",
                          record->user))};
  }

  findings::Findings found;
  if (record) found = check_progress(*record, plan, playbook);
  if (record && record->is_rolling_back() && !finishes_rollback(*record, plan, playbook)) {
    found.push_back(kUnfinishedRollback.at(
        record->run,
        fmt::format("The rollback of a run by {} is not finished.", record->user),
        how_to_finish_rollback(*record)));
  }
  return found;
}

std::string describe_unfinished_run(const run::Leases::Status& status) {
  if (!status.obstacle.empty()) return as_sentence(status.obstacle);
  if (!status.record) return {};
  const auto& record = *status.record;
  auto text = as_sentence(describe_run(record) + " is unfinished");
  if (!record.failed_step.empty()) {
    text += " It failed at " + record.failed_step + ".";
  } else if (!record.node_in_progress.empty()) {
    text += " It stopped at " + record.node_in_progress + ".";
  }
  text += " " + how_to_continue(record);
  const auto undo = output::describe_undo(record);
  return undo.empty() ? text : text + " Then " + undo + ".";
}

std::vector<cluster::RemedyCommand> rollback_commands(const run::Leases::Status& status) {
  const auto& record = status.record;
  if (!status.obstacle.empty() || !record || !record->is_rolling_back() ||
      record->previous_release.empty())
    return {};
  return {{"To finish the rollback", {"rollback"}}};
}

bool changes_version(const run::RunRecord& record) {
  return (record.playbook == playbook::kUpgrade || record.playbook == "downgrade") &&
         nats::Version::parse(record.release);
}

}  // namespace commands
