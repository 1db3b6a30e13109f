// SPDX-License-Identifier: Apache-2.0
#include "commands/control_cluster.h"

#include "cluster/snapshot_summary.h"
#include "commands/history.h"
#include "commands/monitoring_proxy.h"
#include "commands/operations/operation.h"
#include "commands/previous_run.h"
#include "commands/release_path.h"
#include "commands/roll_back_cluster.h"
#include "commands/same_cluster.h"
#include "commands/transfer_report.h"
#include "commands/unfinished_run.h"
#include "commands/upgrade.h"
#include "nats/version.h"
#include "output/overview.h"
#include "platform/operator_name.h"
#include "run/control_request.h"
#include "run/recovery_options.h"

#include <algorithm>

#include <fmt/format.h>

namespace commands {

namespace {

struct UnfinishedRun {
  int exit_code = run::kSuccess;  // of an error, which has been printed
  std::string local_run = {};     // its ID, if this machine has the journal
  std::string obstacle = {};      // why the lease is not available, if the run is not local
  // Otherwise, what the servers know. The record is unset if there is an obstacle.
  std::unique_ptr<Session> session = {};
  run::RunRecord record = {};
  run::ClusterHistory history = {};
};

// The record decides, because the run of this machine may have been taken over. A run has none before
// its first change, or between two hops.
std::string find_local_run(const Session& session, const run::Leases::Status& status) {
  if (const auto holder = find_lock_holder(session); holder && !holder->run.empty())
    return holder->run;
  if (status.record) {
    const auto& run = status.record->run;
    return std::ranges::contains(session.settings.store().runs(), run) ? run : "";
  }
  if (!status.obstacle.empty()) return {};
  if (const auto path = find_open_path(session)) return path->run;
  return find_resumable_run(session);
}

UnfinishedRun find_unfinished_run(const Settings& settings,
                                  const PlanSource& cluster,
                                  const RunOptions& options) {
  auto [session, exit_code, history] = open_history(settings, cluster);
  if (!session) return {.exit_code = exit_code};
  const auto status = read_unfinished_run(*session, options.take_over);
  if (auto run = find_local_run(*session, status); !run.empty())
    return {.local_run = std::move(run)};
  if (!status.obstacle.empty()) return {.obstacle = status.obstacle, .session = std::move(session)};
  if (status.record)
    return {.session = std::move(session), .record = *status.record, .history = std::move(history)};
  return {.exit_code = output::fail(settings.output,
                                    run::Reason::usage_error,
                                    name_of_cluster(session->plan) + " has no unfinished run")};
}

int send_to_other_machine(const UnfinishedRun& found, run::ControlRequest request) {
  auto& session = *found.session;
  const auto progress = print_progress();
  const auto run =
      run::Leases(session.plan, session.executors, *session.clock, lease_options("", false))
          .send_request({.request = request, .by = platform::operator_name(session.plan)});
  if (!run) {
    if (const int exit_code = output::fail_if_interrupted(session.settings.output))
      return exit_code;
    return output::fail(
        session.settings.output,
        run::Reason::locked,
        fmt::format("{}\nThe request was not delivered: {}.", found.obstacle, run.error().what));
  }
  output::print_line(fmt::format(
      "run {} will {} when its current node is done", run::path_id_of(*run), name_of(request)));
  return run::kSuccess;
}

int refuse_takeover(const Settings& settings, const run::RunRecord& record) {
  return output::fail(settings.output,
                      run::Reason::not_ready,
                      "this machine does not have the journal, and the servers do not store the "
                      "options of the run\n" +
                          describe_unfinished_run({.record = record}));
}

// One server can have written the record, so the history must confirm its version.
std::optional<run::HistoryEntry> find_change_of_version(const UnfinishedRun& found) {
  const auto& record = found.record;
  const auto change = found.history.find_run(record.run);
  return changes_version(record) && change && change->to == record.release &&
                 change->changes_version()
             ? change
             : std::nullopt;
}

// Returns the members that the change was to reach, or nothing for all of them.
std::vector<std::string> select_planned_members(const UnfinishedRun& found,
                                                const run::HistoryEntry& change) {
  const auto& plan = found.session->plan;
  const auto now = found.session->poller->fetch();
  std::vector<std::string> members;
  bool is_recorded = false;  // an earlier natsctl has not recorded them
  for (const auto& node : plan.nodes) {
    const auto* copy = found.history.copy_of(node.name);
    const bool is_planned =
        copy != nullptr && std::ranges::contains(copy->annotations_of(change).planned, node.name);
    is_recorded = is_recorded || is_planned;
    if (is_planned || release::running_version(node, now) == change.to)
      members.push_back(node.name);
  }
  if (!is_recorded || members.size() == plan.nodes.size()) members.clear();
  return members;
}

// A run of this machine names its cluster by its ID in the commands that it suggests.
Settings for_local_run(Settings settings) {
  settings.cluster_arguments.clear();
  return settings;
}

// Starts a run that takes over, and is aborted before its first step. It thus only cleans up.
int abort_by_takeover(const Settings& settings,
                      const PlanSource& source,
                      const ControlOptions& options) {
  auto [session, exit_code] = open_session(settings, source);
  if (!session) return exit_code;
  const auto record = read_unfinished_run(*session, options.run_options.take_over).record;
  const auto playbook = load_playbook(*session);
  if (!playbook) return run::kUsageError;
  if (!record)
    return output::fail(settings.output, run::Reason::usage_error, "the run has just finished");

  const auto terminal = settings.terminal();
  const auto cluster = name_of_cluster(session->plan);
  if (const int refusal = confirm(
          *session,
          {.overview = cluster + "  abort; each server keeps the version that it runs\n" +
                       output::overview_row("ends", describe_run(*record), terminal) +
                       output::overview_row("undoes", output::describe_undo(*record), terminal) +
                       overview_of_target(*session),
           .findings = {},
           .action = "Abort the run on " + cluster,
           .is_confirmed = options.yes}))
    return refusal;

  MonitoringProxy proxy(*session);
  if (const int refusal = proxy.open(true)) return refusal;
  auto view = session->view();
  view.left_over = left_over_of(*record, *playbook, view);
  const auto preview = playbook::make_preview(session->plan, *playbook, view);
  auto run_options = options.run_options;
  run_options.request = run::ControlRequest::abort;
  run_options.traffic = RunOptions::Traffic::optional;
  return proxy
      .after(execute_run(*session,
                         {.steps = preview.steps,
                          .forecast = preview.forecast,
                          .playbook = playbook->name,
                          .command = playbook::kUpgrade,
                          .verified = {},
                          .predecessor = record},
                         run_options))
      .exit_code();
}

}  // namespace

int resume_cluster(const Settings& settings, const PlanSource& cluster, ControlOptions options) {
  auto found = find_unfinished_run(settings, cluster, options.run_options);
  if (found.exit_code != run::kSuccess) return found.exit_code;
  options.run = found.local_run;
  if (!options.run.empty()) return resume_run(for_local_run(settings), options);
  if (!found.obstacle.empty())
    return output::fail(settings.output, run::Reason::locked, found.obstacle);

  const auto change = find_change_of_version(found);
  const auto& record = found.record;
  if (record.is_rolling_back() || (change && change->command == run::kRollbackCommand)) {
    if (record.is_rolling_back() && record.previous_release.empty())
      return refuse_takeover(settings, record);
    found.session.reset();
    auto of_rollback = settings;
    of_rollback.command = run::kRollbackCommand;
    return roll_back_cluster(of_rollback, cluster, options);
  }
  if (!change || record.direction == run::Direction::unknown)
    return refuse_takeover(settings, record);

  auto source = cluster;
  source.to = record.release;
  source.playbook = record.playbook;
  source.only = select_planned_members(found, *change);
  found.session.reset();  // stops its polling
  const int exit_code =
      upgrade_cluster(settings,
                      {.source = source, .yes = options.yes, .run_options = options.run_options})
          .exit_code;
  if (exit_code != run::kSuccess || record.final_release.empty()) return exit_code;
  // No history confirms that version, so the operator has to name it.
  auto command = settings.cluster_arguments;
  command.insert(command.begin(), {"upgrade", "--to", record.final_release});
  return output::fail(settings.output,
                      run::Reason::hop_refused,
                      fmt::format("to continue, run:\n  {}\n{} was only a hop on the way to {}",
                                  run::command_line(settings.state_dir_option(), command),
                                  record.release,
                                  record.final_release));
}

int stop_cluster_run(const Settings& settings,
                     const PlanSource& cluster,
                     ControlOptions options,
                     run::ControlRequest request) {
  auto found = find_unfinished_run(settings, cluster, options.run_options);
  if (found.exit_code != run::kSuccess) return found.exit_code;
  options.run = found.local_run;
  if (!options.run.empty()) return send_or_execute(for_local_run(settings), options, request);
  if (!found.obstacle.empty()) return send_to_other_machine(found, request);

  const auto& record = found.record;
  if (request == run::ControlRequest::pause) {
    return output::fail(settings.output,
                        run::Reason::usage_error,
                        "no run is active. " + describe_unfinished_run({.record = record}));
  }
  if (!record.node_in_progress.empty()) {
    return output::fail(
        settings.output,
        run::Reason::not_ready,
        fmt::format("cannot abort without the journal: the run stopped while changing {}\nFinish "
                    "it with natsctl resume or natsctl rollback.",
                    record.node_in_progress));
  }
  const bool restarts =
      record.playbook == playbook::kRestart && nats::Version::parse(record.release);
  if (record.paused_run || !(restarts || changes_version(record)))
    return refuse_takeover(settings, record);

  auto source = cluster;
  source.to = record.release;
  source.playbook = record.playbook;
  found.session.reset();
  return abort_by_takeover(settings, source, options);
}

}  // namespace commands
