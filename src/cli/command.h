// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/interrupt.h"
#include "output/terminal.h"
#include "output/views.h"
#include "plan/plan.h"
#include "run/exit_code.h"
#include "run/run_store.h"
#include "run/runner_context.h"

#include <functional>
#include <stop_token>
#include <string>
#include <vector>

namespace CLI {  // NOLINT(readability-identifier-naming): the library's own
class App;
}

// The command table of natsctl. Help, shell completion and dispatch are generated from it. Each row
// has a function that registers the options and returns the action to run.
namespace cli {

// Changes the actions and the gates of a run. Tests use it to prove that defects are detected.
using AdjustRun = std::function<void(std::vector<actions::Action>&, run::WaitAtGate&)>;

// Input of every command: the global options and the signal state.
struct Globals {
  output::Output output = output::Output::text;
  output::UseColor color = output::UseColor::automatic;
  std::string log_level = "info";
  run::fs::path state_dir;  // never empty
  // Path of the running natsctl binary, to find files installed next to it.
  run::fs::path program;
  plan::Auth auth;    // from the command line; overrides the plan
  plan::Auth system;  // same, for the system account
  const base::Interrupt* interrupt = nullptr;
  AdjustRun adjust_run = nullptr;  // never set in natsctl itself

  run::RunStore store() const { return run::RunStore(state_dir); }

  output::Terminal terminal() const { return output::Terminal::of_stdout(color); }

  std::stop_token graceful() const { return interrupt->graceful(); }
};

// Executes the command and returns natsctl's exit code.
using Run = std::function<int(const Globals&)>;

struct Command {
  std::string name;
  std::string summary;
  // Registers the options; the returned function outlives the call.
  std::function<Run(CLI::App&)> define;
};

const std::vector<Command>& command_table();

// One function per command, grouped by source file.
Command check_command();
Command plan_command();
Command runbook_command();
Command upgrade_command();
Command rehearse_command();
Command drill_command();
Command resume_command();
Command pause_command();
Command abort_command();
Command rollback_command();
Command add_temp_node_command();
Command remove_temp_node_command();
Command status_command();
Command drain_command();
Command rebalance_command();
Command up_command();
Command down_command();
Command discover_command();
Command runs_command();
Command report_command();
Command journal_command();
Command sub_command();
Command pub_command();
Command request_command();
Command schema_command();
Command completion_command();
Command version_command();

// Write one line to stdout or stderr; print() adds no newline. Terminal control characters are
// escaped.
void print_line(const std::string& line);
void print_error(const std::string& line);
void print(const std::string& text);

// Prompts on the terminal. Returns 0 to continue, otherwise the exit code.
int ask_to_confirm(const std::string& question);

// Returns a check for CLI11 that accepts only these values.
std::function<std::string(const std::string&)> one_of(std::vector<std::string> values);

// Prints the error and returns `exit_code`.
int fail(const base::Error& error, int exit_code);

}  // namespace cli
