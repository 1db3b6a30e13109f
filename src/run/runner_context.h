// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"
#include "actions/target_test.h"
#include "base/process.h"
#include "cluster/flow_tracker.h"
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

class ConsumerRecovery;

// The runner's dependencies. All of them must outlive the runner.
struct RunnerContext {
  const plan::Plan& plan;
  const std::vector<actions::Action>& actions;
  std::map<std::string, std::unique_ptr<platform::Executor>>& executors;
  // A second executor per node, used to renew leases while the main executor is busy.
  platform::Executors& lease_executors;
  cluster::Poller& poller;
  base::Clock& clock;
  // Blocks until a health gate passes. Normally wraps GateWaiter::wait().
  std::function<gates::GateResult(const gates::GateRequest&)> wait_at_gate;
  // Inspects a node to determine what its server is running. Normally wraps observe_node() in
  // rollback_checks.h.
  std::function<base::Result<Observation>(const RunState&, const std::string& node)> observe;
  // Detects stalled streams and consumers. Fed by a ClusterSampler.
  std::shared_ptr<cluster::FlowTracker> flows = std::make_shared<cluster::FlowTracker>();
  std::shared_ptr<actions::Disruptions> disruptions = std::make_shared<actions::Disruptions>();
  ConsumerRecovery* consumer_recovery = nullptr;  // optional
  canary::Observer* canary = nullptr;             // set by Execution during canary analysis
  actions::TargetTest* target_test = nullptr;     // optional
};

// Selects which test messages count as lost: only those proven lost so far, or also those still
// missing after the test traffic has stopped.
enum class Count { so_far, final };

// Settings and callbacks that control how a run is stopped, supervised and verified.
struct RunnerOptions {
  std::stop_token graceful;   // pause at the next safe point
  std::stop_token immediate;  // stop immediately
  std::optional<base::Time> deadline;
  std::string user = {};    // who runs this process: "alice@laptop"
  std::string target = {};  // ends each question: " (context prod, namespace shop)"
  LeaseOptions lease = {};
  std::function<std::optional<std::string>(Count)> loss;  // describes proven message loss
  std::function<std::int64_t()> count_lost_messages;      // includes tolerated losses
  // Describes the servers that still run an old version after an upgrade. Returns an empty string
  // if there are none.
  std::function<std::string()> find_outdated_servers;
  std::function<probe::ProbeResult()> traffic;  // current results of the traffic probe
  std::stop_token signal;  // triggered by the first signal, not by deadlines or requests
  // Returns the pending pause, abort or rollback request from another process, if any.
  std::function<std::optional<RequestReceived>()> pending_request;
  RunControls controls = {};  // approval, hold and notification settings
  // Returns the operator's approval of the request with this sequence number (Question::seq), or
  // nullopt if it has not arrived.
  std::function<std::optional<ApprovalGiven>(std::uint64_t question)> pending_approval;
  // Runs the --hold-while command.
  std::function<base::Result<base::CommandResult>(const base::Command&)> run_command =
      base::run_command;
};

}  // namespace run
