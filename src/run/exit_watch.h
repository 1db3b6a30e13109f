// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/diagnosis.h"
#include "run/recorder.h"
#include "run/runner_context.h"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace run {

// The risk of continuing after a changed server has crashed. Its subject is that server.
extern const findings::Kind kServerCrashed;

// Notices and journals every exit of a member that natsctl did not cause (invariant I37).
//
// The journal holds the process that each member is expected to run. That process has exited if the
// member reports a new server ID, or if the member is silent and its platform confirms the exit. The
// platform also says why. While all servers respond with their expected IDs, the watch makes no
// request. Exits during a pause are noticed when the run resumes.
//
// A member is not watched from the moment at which natsctl asks it to stop until that step ends. The
// step reports an exit of the new process itself.
//
// Methods fail only with journal errors. Not thread-safe.
class ExitWatch {
 public:
  ExitWatch(RunnerContext& context, Recorder& recorder) : context_(context), recorder_(recorder) {}

  // Compares the samples with the expected processes. Of the silent members, asks only about those
  // whose port is closed, because an unreachable host would block the caller.
  base::Result<void> update(const cluster::Snapshot& now);

  // Like update(), but asks about every silent member. Returns the members that are at fault.
  base::Result<std::vector<cluster::Diagnosis>> diagnose(const cluster::Snapshot& now);

  // Must be called before natsctl stops a server, and end_step() once that step has ended.
  base::Result<void> expect_exit(const std::string& node);
  // `started` is the process that the step has started and verified, if any.
  base::Result<void> end_step(const std::optional<base::ProcessId>& started);

  // Journals the exit of a process that the current step has started, and returns its record. An
  // empty `process` stands for a start that has failed.
  base::Result<platform::ServerExit> record_exit_of_started(const std::string& node,
                                                            const base::ProcessId& process,
                                                            bool is_changed);

  // Fails with Evidence::crashed if a changed server has crashed, and the operator has not decided to
  // continue.
  actions::StepResult check_no_crash() const;

 private:
  enum class Silent { with_closed_port, all };

  base::Result<void> update(const cluster::Snapshot& now, Silent asked);
  bool is_from_other_server(const cluster::Sample& sample) const;
  bool has_exited(const ServerProcess& server, const cluster::Sample& sample, Silent asked);
  platform::ServerExit find_exit(const std::string& node, const base::ProcessId& process);
  base::Result<void> record_exit(const std::string& node, const ServerExited& exited);
  base::Result<void> record_processes(const std::vector<const plan::Node*>& nodes,
                                      const cluster::Snapshot& now);

  RunnerContext& context_;
  Recorder& recorder_;
  std::string stopping_;                        // the node whose exit is expected
  std::map<std::string, base::Time> asked_at_;  // by node
  std::map<std::string, bool> is_running_;      // by node, if its platform has just answered
  bool is_updating_ = false;                    // a request to a platform may report progress
};

// Returns a risk for each member that has crashed since the run `last_hop` of an upgrade path ended.
findings::Findings find_crashes_since(const RunState& last_hop,
                                      const cluster::Snapshot& now,
                                      const platform::Executors& executors);

}  // namespace run
