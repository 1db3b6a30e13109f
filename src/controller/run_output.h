// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/diagnosis.h"
#include "cluster/logins.h"
#include "run/run_state.h"

#include <map>
#include <string>
#include <vector>

namespace controller {

// The state of a natsctl child process, parsed incrementally from its `--output jsonl` stream. No
// I/O.
struct RunOutput {
  std::string run = {};     // run ID; empty until the preflight checks have passed
  std::string member = {};  // the server currently being processed
  bool is_ready_for_eviction = false;
  bool awaits_next_eviction = false;                 // the restart is done; cleanup is pending
  bool has_recovered_server = false;                 // a server failed, and the run restarted it
  run::Reason reason = run::Reason::internal_error;  // default until the run reports a result
  std::string text =
      "natsctl exited without reporting a result; see the controller log for the cause.";
  std::vector<std::string> risks = {};  // risks that must be accepted for the run to continue
  // The result of `natsctl status`.
  std::vector<cluster::Diagnosis> servers = {};
  std::map<std::string, cluster::Logins> logins = {};  // by server
  run::RunState state = {};

  // Parses the next output line. Returns the text to log, which may be empty.
  std::string add(const std::string& line);
};

}  // namespace controller
