// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"
#include "base/process.h"
#include "cluster/flow_watch.h"
#include "gates/gate_waiter.h"
#include "run/leases.h"
#include "run/next_steps.h"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

// Dependencies and options of the runner.
namespace run {

class ReaderHelp;

// Waits until the gate passes. Returns an error if it times out or cannot pass.
using WaitAtGate = std::function<base::Result<void>(const gates::GateRequest&)>;

// Dependencies of the runner, which must outlive it.
struct RunnerContext {
  const plan::Plan& plan;
  const std::vector<actions::Action>& actions;
  std::map<std::string, std::unique_ptr<platform::Executor>>& executors;
  // A second executor for each node, because leases are renewed while the first one waits.
  platform::Executors& lease_executors;
  cluster::Poller& poller;
  base::Clock& clock;
  // Blocks until the gate has passed: GateWaiter::wait() and GateResult::status().
  WaitAtGate wait_at_gate;
  // observe_node() of rollback_checks.h.
  std::function<base::Result<Observation>(const RunState&, const std::string& node)> observe;
  // A ClusterSampler shows it the samples.
  std::shared_ptr<cluster::FlowWatch> flows = std::make_shared<cluster::FlowWatch>();
  ReaderHelp* readers = nullptr;       // optional
  canary::Observer* canary = nullptr;  // set by the Execution while it observes
};

// Which messages count as lost: those proven lost so far, or at the end of the traffic also all
// that are still missing.
enum class Count { so_far, final };

// Options of the runner.
struct RunnerOptions {
  std::stop_token graceful;   // pause at the next safe point
  std::stop_token immediate;  // stop at once
  std::optional<base::Time> deadline;
  std::string user = {};  // of this process: "alice@laptop"
  LeaseOptions lease = {};
  std::function<std::optional<std::string>(Count)> loss;  // describes proven message loss
  std::function<std::int64_t()> count_lost_messages;      // so far, also if the plan tolerates them
  // Describes servers of the cluster that still run an old release after an upgrade; empty: none.
  std::function<std::string()> find_outdated_servers;
  std::function<probe::ProbeResult()> traffic;  // current results of the traffic probe
  std::stop_token signal;  // the first signal only, without deadline and control requests
  // Returns the pending control request from another terminal.
  std::function<std::optional<RequestReceived>()> pending_request;
  Oversight oversight = {};  // of a new or resumed run
  // Returns the answer to the question with this Question::seq, if there is one.
  std::function<std::optional<ApprovalGiven>(std::uint64_t question)> pending_approval;
  // Runs the command of --hold-while.
  std::function<base::Result<base::CommandResult>(const base::Command&)> run_command =
      base::run_command;
};

}  // namespace run
