// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/interrupt.h"
#include "output/console.h"
#include "output/terminal.h"
#include "plan/plan.h"
#include "run/run_store.h"
#include "run/runner_context.h"

#include <stop_token>
#include <string>
#include <vector>

namespace commands {

// Settings shared by all commands: the global command-line options, and access to Ctrl-C handling.
struct Settings {
  output::Output output = output::Output::text;
  output::UseColor color = output::UseColor::automatic;
  bool verbose = false;
  std::string command;                 // the subcommand, such as "restart"
  std::vector<std::string> arguments;  // command-line arguments, without --state-dir
  // Those of `arguments` that name the cluster and its credentials. Any command that takes a cluster
  // accepts them. Empty if this command takes none.
  std::vector<std::string> cluster_arguments;
  std::vector<std::string> option_arguments;  // `arguments` without the command and its operands
  run::fs::path state_dir;                    // never empty
  plan::Auth auth;                            // command-line credentials; these override the plan's
  plan::Auth system;                          // command-line credentials for the system account
  findings::Acceptances accept;               // from --accept and NATSCTL_ACCEPT
  const base::Interrupt* interrupt = nullptr;

  run::RunStore store() const { return run::RunStore(state_dir); }

  output::Terminal terminal() const {
    auto result = output::Terminal::of_stdout(color);
    result.verbose = verbose;
    return result;
  }

  // Returns the --state-dir value to include in commands that natsctl suggests to the operator, or
  // an empty string if the default directory is in use.
  std::string state_dir_option() const {
    return state_dir == run::RunStore::default_directory() ? "" : state_dir.string();
  }

  std::stop_token graceful() const { return interrupt->graceful(); }
};

}  // namespace commands
