// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/session.h"
#include "web/options.h"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace web {
class Site;
}

// Executes steps and maps the result to an exit code. Shared by upgrade, resume, rehearse and the
// temporary node commands.
namespace commands {

struct NewRun {
  playbook::Steps steps;
  playbook::Forecast forecast;
  std::string playbook;
  std::string command;                    // command name, for messages
  std::string verified;                   // success message: "every node runs 2.10.29"
  std::vector<std::string> changes = {};  // config changes, with secrets redacted
  std::string repeats = {};               // ID of a failed run whose clients must still reconnect
  findings::Findings findings = {};       // preflight findings, for the journal and reports
  std::optional<plan::Release> target = {};        // final release, if more runs follow this one
  std::vector<std::string> next_releases = {};     // the versions up to and including that one
  std::optional<run::RunRecord> predecessor = {};  // unfinished run that this run takes over
  std::optional<run::RunRecord> paused_run = {};   // run that stays paused during this run
  std::optional<std::vector<std::string>> kept_online = {};  // see Review
};

// A path (run/path.h) that this process executes. Requests reach it while a copy of this exists.
struct HeldPath {
  std::string run;
  std::shared_ptr<run::StateLock> lock;
};

// Options of commands that execute steps.
struct RunOptions {
  std::string deadline;     // see window.h; empty for no deadline
  bool take_over = false;   // take over the leases of a dead natsctl process
  bool is_checked = false;  // skip the `preflight` step, as the checks just passed
  bool keeps_run = true;    // keep the run in the state directory after natsctl exits
  bool is_quiet = false;    // for rehearsals: print only brief progress, on stderr
  std::string html;         // optional path for an extra copy of the HTML report
  // The values of --approve, --hold-while and --notify-file. If a value is empty, a new run uses
  // the default, and a resumed run keeps its current setting.
  std::string approve;
  std::string hold_while;
  std::string notify_file;
  run::RunControls inherited;         // settings from the previous hop of a multi-hop upgrade
  std::optional<HeldPath> path = {};  // a new run becomes the next hop of this path
  std::optional<run::ControlRequest> request = {};  // of the operator, before the first step
  web::Options web = {};
  std::shared_ptr<web::Site> site = {};  // the web server for --web; see with_site()
  // Whether the run can proceed only if the test traffic configured in the plan starts. Aborts and
  // rollbacks can proceed without test traffic, so that a failing cluster can still be restored.
  enum class Traffic { required, optional } traffic = Traffic::required;
  // Returns whether the command will start another run by itself. The summary then names no next
  // steps.
  std::function<bool(const run::RunState&)> will_retry = nullptr;

  bool is_rehearsal() const { return !keeps_run; }
};

struct RunSummary {
  run::Reason reason = run::Reason::internal_error;
  std::string run = {};                 // run ID; empty if the run did not start
  std::vector<run::Event> events = {};  // journal events, excluding monitoring samples
  bool is_asked_to_stop = false;        // a stop was requested, even if too late to take effect
  std::string deadline = {};            // as a time, for the runs that follow in the same window
  std::optional<HeldPath> path = {};    // set if the run has left its path between two hops

  int exit_code() const { return exit_code_of(reason); }
};

// execute_run() starts a new run, and resume() continues an existing one. Both block until the run
// stops, and write any newly accepted risks in the session's plan to the journal.
RunSummary execute_run(Session& session, const NewRun& new_run, const RunOptions& options);
RunSummary resume(Session& session, const std::string& run, const RunOptions& options);

// Aborts or rolls back a run that no natsctl process is executing.
RunSummary handle_idle_run(Session& session,
                           const std::string& run,
                           run::ControlRequest request,
                           RunOptions options);

// Loads the plan that the run started with, and adds the risks that have been accepted since. On
// failure, prints the errors and returns nullopt.
std::optional<plan::Plan> load_plan_of_run(const run::RunStore& store, const run::RunState& state);

// Parses a duration option. If it is invalid, prints an error such as "--deadline: ..." and returns
// nullopt.
std::optional<base::nanoseconds> duration_option(const std::string& name, const std::string& text);

}  // namespace commands
