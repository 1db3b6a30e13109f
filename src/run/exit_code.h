// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstddef>
#include <optional>
#include <string_view>

// Exit codes and exit reasons. The exit code tells a script what to do next, and the reason
// identifies exactly what happened. Scripts depend on both the numbers and the IDs, so they never
// change.
namespace run {

inline constexpr int kSuccess = 0;
inline constexpr int kInternalError = 1;
inline constexpr int kUsageError = 2;
inline constexpr int kRefused = 3;
inline constexpr int kPaused = 4;
inline constexpr int kFailed = 5;
inline constexpr int kImpactOrUnverified = 6;
inline constexpr int kManualIntervention = 7;

// A one-sentence explanation of each exit code, indexed by the code.
inline constexpr std::array<std::string_view, 8> kExitCodeMeanings = {
    "The command succeeded.",
    "natsctl itself failed.",
    "The input is invalid.",
    "natsctl refused to start, or stopped before restarting any server.",
    "The run is paused and can be resumed.",
    "The run failed. Its summary states any impact on applications.",
    "The run disrupted clients or data, or its result could not be verified.",
    "Manual intervention is required."};

enum class Reason {
  succeeded,
  aborted,
  rolled_back,
  internal_error,
  usage_error,
  findings,
  not_ready,
  locked,
  declined,
  rehearsal_failed,
  paused,
  deadline_exceeded,
  interrupted,
  connection_lost,
  no_progress,
  step_failed,
  failed_and_rolled_back,
  aborted_elsewhere,
  rolled_back_elsewhere,
  superseded,
  drift,
  lease_lost,
  outdated_servers,
  hop_refused,
  drill_failed,
  messages_lost,
  replicas_kept,
  clients_missing,
  application_errors,
  not_rehearsed,
  recovery_failed,
  journal_failed,
};

struct ReasonDescription {
  Reason reason;
  std::string_view id;  // `reason` in the journal and in JSON output
  int exit_code;
  std::string_view meaning;
};

// The ID, exit code and explanation of every Reason, in enumerator order.
inline constexpr auto kReasons = std::to_array<ReasonDescription>({
    {Reason::succeeded, "succeeded", kSuccess, "The command completed successfully."},
    {Reason::aborted,
     "aborted",
     kSuccess,
     "The run was aborted as requested, and healthy nodes stay on their current version."},
    {Reason::rolled_back, "rolled-back", kSuccess, "The run was rolled back as requested."},
    {Reason::internal_error,
     "internal-error",
     kInternalError,
     "natsctl failed, or could not write its files on this host."},
    {Reason::usage_error,
     "usage-error",
     kUsageError,
     "The arguments, the plan or the playbook are invalid."},
    {Reason::findings,
     "findings",
     kRefused,
     "The checks found an error, or a risk that has not been accepted."},
    {Reason::not_ready,
     "not-ready",
     kRefused,
     "A step failed before any server was changed, or the --rehearse sandbox did not start."},
    {Reason::locked,
     "locked",
     kRefused,
     "Another run has locked the cluster or one of its servers."},
    {Reason::declined, "declined", kRefused, "The operator declined at the confirmation prompt."},
    {Reason::rehearsal_failed,
     "rehearsal-failed",
     kRefused,
     "The rehearsal (--rehearse) failed, so nothing was changed."},
    {Reason::paused, "paused", kPaused, "The run was paused on request."},
    {Reason::deadline_exceeded,
     "deadline-exceeded",
     kPaused,
     "The run was paused because its deadline had passed, or was too close for the next server."},
    {Reason::interrupted, "interrupted", kPaused, "A signal such as Ctrl-C stopped the command."},
    {Reason::connection_lost,
     "connection-lost",
     kPaused,
     "The run was paused because a host or its tunnel is unreachable."},
    {Reason::no_progress,
     "no-progress",
     kPaused,
     "The run was paused because a starting server shows no progress. The server was left "
     "running."},
    {Reason::step_failed,
     "step-failed",
     kFailed,
     "A step or its health gate failed, and the nodes may be running different versions."},
    {Reason::failed_and_rolled_back,
     "failed-and-rolled-back",
     kFailed,
     "A step failed and all nodes were rolled back, either because the plan requires it or because "
     "the first upgraded server caused a regression."},
    {Reason::aborted_elsewhere,
     "aborted-elsewhere",
     kFailed,
     "An operator aborted the run while it was in progress."},
    {Reason::rolled_back_elsewhere,
     "rolled-back-elsewhere",
     kFailed,
     "An operator rolled back the run while it was in progress."},
    {Reason::superseded,
     "superseded",
     kFailed,
     "This run was unfinished, and another run took it over."},
    {Reason::drift, "drift", kFailed, "A server was changed outside this run."},
    {Reason::lease_lost,
     "lease-lost",
     kFailed,
     "Another process took over the cluster lock after the run had started making changes."},
    {Reason::outdated_servers,
     "outdated-servers",
     kFailed,
     "All steps are done, but a server in the cluster is still running a different version."},
    {Reason::hop_refused,
     "hop-refused",
     kFailed,
     "The servers run an intermediate version, and the next hop was refused or could not start. "
     "The run can be resumed."},
    {Reason::drill_failed,
     "drill-failed",
     kFailed,
     "An application failed the reconnect test (natsctl drill)."},
    {Reason::messages_lost,
     "messages-lost",
     kImpactOrUnverified,
     "Messages were lost, arrived late, or were never confirmed."},
    {Reason::replicas_kept,
     "replicas-kept",
     kImpactOrUnverified,
     "After an unexpected restart, the replicas of a scaled stream differ or could not be "
     "compared. "
     "All of them were kept."},
    {Reason::clients_missing,
     "clients-missing",
     kImpactOrUnverified,
     "Clients that natsctl disconnected have not reconnected."},
    {Reason::application_errors,
     "application-errors",
     kImpactOrUnverified,
     "All servers were updated, but requests, publishes or connections that used to work keep "
     "failing."},
    {Reason::not_rehearsed,
     "not-rehearsed",
     kImpactOrUnverified,
     "The rehearsal sandbox did not start, or ran without the plan's config change."},
    {Reason::recovery_failed,
     "recovery-failed",
     kManualIntervention,
     "A node could not be restored to its previous version."},
    {Reason::journal_failed,
     "journal-failed",
     kManualIntervention,
     "The journal is corrupt, or could not be written while a node was being changed."},
});

constexpr const ReasonDescription& description_of(Reason reason) {
  return kReasons.at(static_cast<std::size_t>(reason));
}

constexpr int exit_code_of(Reason reason) {
  return description_of(reason).exit_code;
}

constexpr std::string_view id_of(Reason reason) {
  return description_of(reason).id;
}

constexpr std::optional<Reason> parse_reason(std::string_view id) {
  for (const auto& description : kReasons) {
    if (description.id == id) return description.reason;
  }
  return std::nullopt;
}

}  // namespace run
