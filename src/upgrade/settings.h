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

namespace upgrade {

// Input of every command: the global options and the signal state.
struct Settings {
  output::Output output = output::Output::text;
  output::UseColor color = output::UseColor::automatic;
  bool verbose = false;
  std::vector<std::string> arguments;  // command-line arguments, without --state-dir
  run::fs::path state_dir;             // never empty
  plan::Auth auth;                     // from the command line; overrides the plan
  plan::Auth system;                   // like `auth`, for the system account
  findings::Acceptances accept;        // from --accept and NATSCTL_ACCEPT
  const base::Interrupt* interrupt = nullptr;

  run::RunStore store() const { return run::RunStore(state_dir); }

  output::Terminal terminal() const {
    auto result = output::Terminal::of_stdout(color);
    result.verbose = verbose;
    return result;
  }

  // Returns the --state-dir value for follow-up commands, or an empty string for the default
  // directory.
  std::string state_dir_option() const {
    return state_dir == run::RunStore::default_directory() ? "" : state_dir.string();
  }

  std::stop_token graceful() const { return interrupt->graceful(); }
};

}  // namespace upgrade
