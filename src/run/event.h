// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/common/reconnect_verdict.h"
#include "actions/common/scaled_group.h"
#include "base/clock.h"
#include "base/json.h"
#include "cluster/sample.h"
#include "cluster/server_status.h"
#include "findings/finding.h"
#include "playbook/step.h"
#include "probe/message_ledger.h"
#include "run/exit_code.h"
#include "run/run_record.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

// The events of a run. The journal holds them, and they are all that anybody knows about the run:
// its state (run_state.h) and every output are folds over them.
//
// A new kind of event is a struct here, an alternative of EventData, and a map_fields() in event.cc.
namespace run {

// After which nodes a run waits for a yes.
enum class Approve { never, first_node, each_node };

// How people and their tools oversee a run. It stays in force until `natsctl resume` changes it.
struct Oversight {
  Approve approve = Approve::never;
  std::string hold_while = {};      // a shell command; empty: none
  std::string hold_directory = {};  // in which that command runs
  std::string notify_file = {};     // absolute path of the file with the webhook's URL; empty: none
  // On a path of releases, the node that the run before this one has changed last.
  std::string previous_node = {};
};

// The first event.
struct RunStarted {
  static constexpr std::string_view kName = "run_started";
  std::string natsctl = {};  // its version
  std::string command = {};  // "upgrade"
  // Of natsctl, without --state-dir. They repeat the command. No option takes a secret.
  std::vector<std::string> arguments = {};
  std::string state_dir = {};  // empty: the default one
  std::string host = {};
  std::string user = {};  // who started it: "alice@laptop"
  std::string cluster = {};
  std::string release = {};
  std::string playbook = {};
  std::string plan_file = {};  // the path as given; the text is stored next to the journal
  std::string plan_sha256 = {};
  std::vector<std::string> servers = {};  // the members, in the order of the plan
  std::string temp_node = {};
  std::string verified = {};  // the result if all steps succeed: "prod runs 2.10.29 (was 2.10.27)"
  std::vector<std::string> changes = {};  // of a config, without secrets: "ping_max: 2 → 3"
  std::map<std::string, base::milliseconds> forecast = {};  // by step
  playbook::Steps steps = {};
  Oversight oversight = {};
  std::optional<RunRecord> predecessor = {};  // the unfinished run that this one takes over
  std::optional<RunRecord> paused_run = {};   // the one that it leaves paused
};

// The cluster has got the record of this run, or is about to lose it. In between, a missing record
// means that another run has taken over.
struct RecordChanged {
  static constexpr std::string_view kName = "record_changed";
  bool exists = false;
};

// What the checks found before the run, or what a step has noticed. Each event adds to the others.
struct FindingsRecorded {
  static constexpr std::string_view kName = "findings_recorded";
  findings::Findings findings = {};
  bool before_run = false;  // the operator has seen them before the confirmation
};

struct RisksAccepted {
  static constexpr std::string_view kName = "risks_accepted";
  std::vector<std::string> entries = {};  // in addition to those of earlier events
};

// The state of nodes before their change.
struct BaselineRecorded {
  static constexpr std::string_view kName = "baseline_recorded";
  cluster::Baseline baseline = {};
};

// For outputs only. No decision depends on it. Event::text has a line for each stall that has begun or
// ended since the previous sample (cluster/flow_watch.h).
struct ClusterSampled {
  static constexpr std::string_view kName = "cluster_sampled";
  cluster::ServerStatuses servers = {};
  std::optional<probe::Gaps> gaps = {};  // since the previous sample; nothing without the probe
};

struct OrderChanged {
  static constexpr std::string_view kName = "order_changed";
  std::vector<std::string> order = {};  // of the remaining nodes
};

struct ReplicasRecorded {
  static constexpr std::string_view kName = "replicas_recorded";
  actions::ScaledGroups scaled = {};  // all that the run has yet to restore
};

struct LossRecorded {
  static constexpr std::string_view kName = "loss_recorded";
  std::int64_t lost = 0;  // the messages that the traffic probe of this process has lost so far
};

// The intent, which is on disk before the effect.
struct StepStarted {
  static constexpr std::string_view kName = "step_started";
  bool changes = false;
};

// The effect of the step was already present. Its gate still has to pass.
struct StepSkipped {
  static constexpr std::string_view kName = "step_skipped";
};

// One condition of a gate, for one node or for the cluster.
struct GateCondition {
  std::string condition = {};
  std::string node = {};
  bool met = false;
  std::string actual = {};
  std::string expected = {};
};

struct StepWaiting {
  static constexpr std::string_view kName = "step_waiting";
  std::vector<GateCondition> conditions = {};  // empty unless it waits at a gate
};

struct StepFinished {
  static constexpr std::string_view kName = "step_finished";
  std::optional<actions::ReconnectVerdict> verdict = {};  // of a step of a drill
};

struct StepFailed {
  static constexpr std::string_view kName = "step_failed";
};

struct RecoveryStarted {
  static constexpr std::string_view kName = "recovery_started";
  bool is_serving = false;  // the node has not failed, so it is drained as in an upgrade
};

struct RecoveryFinished {
  static constexpr std::string_view kName = "recovery_finished";
  bool recovered = false;
  bool restarted = true;  // false: its server has never stopped
};

// Requests of the operator to a started run.
enum class ControlRequest { pause, abort, rollback, approve };

// An abort or a rollback begins, or the run is about to pause on request.
struct RequestReceived {
  static constexpr std::string_view kName = "request_received";
  ControlRequest request = ControlRequest::abort;
  bool from_elsewhere = false;  // another terminal sent it to the process that executed the run
  std::string by = {};          // "alice@laptop", "the web page (127.0.0.1)"
};

// The run waits between two nodes for a yes. Event::node is the node that is done, and Event::text
// is the question. Event::step comes next. The wait ends with ApprovalGiven, a request, or the end of the process.
struct ApprovalRequested {
  static constexpr std::string_view kName = "approval_requested";
};

// Event::node is that of the question.
struct ApprovalGiven {
  static constexpr std::string_view kName = "approval_given";
  std::string by = {};
};

// The command of --hold-while holds the run before Event::node. Event::text says why. The event is
// repeated when the reason changes.
struct HoldStarted {
  static constexpr std::string_view kName = "hold_started";
};

struct HoldEnded {
  static constexpr std::string_view kName = "hold_ended";
};

// The applications that had a connection to a server that the run has restarted.
struct ApplicationCount {
  std::int64_t expected = 0;
  std::int64_t back = 0;
  std::int64_t instances = 0;  // of these applications at the start of the run
  std::int64_t instances_back = 0;
};

// What the readers of streams have noticed, as far as natsctl has seen it.
struct ReaderReport {
  std::string paused_consumer = {};  // "APP/ORDERS/DUR"; empty: none has paused
  base::milliseconds longest_pause{};
  std::vector<std::string> disconnected =
      {};  // the client of each stall that natsctl has tried to end
  std::vector<std::string> stalled =
      {};  // the active consumers that have a backlog and make no progress
};

// Why a natsctl process stopped executing the run, and what it had measured by then.
struct Ending {
  Reason reason = Reason::internal_error;
  std::optional<probe::ProbeResult> traffic = {};
  cluster::Baseline jetstream = {};  // has only cluster::kWholeCluster; empty without JetStream
  ApplicationCount applications = {};
  std::vector<std::string> risks = {};  // accepting these entries lets the run continue
  std::vector<std::string> left = {};   // what the run leaves to the operator, one sentence each
  std::vector<std::string> harm = {};   // see describe_harm()
  ReaderReport readers = {};
  bool is_rollback_blocked = false;
  std::vector<std::string> rollback_risks = {};  // entries that a rollback would have to accept
};

// `natsctl resume` continues the run.
struct RunPaused {
  static constexpr std::string_view kName = "run_paused";
  Ending ending = {};
};

struct RunResumed {
  static constexpr std::string_view kName = "run_resumed";
  std::string by = {};
  Oversight oversight = {};  // from now on
};

// Only a rollback can follow.
struct RunFinished {
  static constexpr std::string_view kName = "run_finished";
  Ending ending = {};
};

using EventData = std::variant<RunStarted,
                               RecordChanged,
                               FindingsRecorded,
                               RisksAccepted,
                               BaselineRecorded,
                               ClusterSampled,
                               OrderChanged,
                               ReplicasRecorded,
                               LossRecorded,
                               StepStarted,
                               StepSkipped,
                               StepWaiting,
                               StepFinished,
                               StepFailed,
                               RecoveryStarted,
                               RecoveryFinished,
                               RequestReceived,
                               ApprovalRequested,
                               ApprovalGiven,
                               HoldStarted,
                               HoldEnded,
                               RunPaused,
                               RunResumed,
                               RunFinished>;

struct Event {
  std::uint64_t seq = 0;  // starts at 1, without gaps
  base::WallTime time = {};
  std::string run = {};   // run ID
  std::string step = {};  // step ID; empty: the run as a whole
  std::string node = {};
  std::string text = {};  // for the user: an error, a cause, or what the step waits for
  EventData data = {};

  template <class Data>
  bool is() const {
    return std::holds_alternative<Data>(data);
  }

  // Returns nullptr if the event is of another kind.
  template <class Data>
  const Data* as() const {
    return std::get_if<Data>(&data);
  }

  // Returns nullptr unless the run is paused or finished by this event.
  const Ending* ending() const;

  std::string_view name() const;  // "step_started"
};

// The one mapping between events and JSON, for the journal and for `--output jsonl`:
//
//   {"seq":17,"time":"2026-11-23T08:22:24.8Z","run":"20261123-082216-demo-5c0f1e","event":"step_started",
//    "step":"B/move-clients","node":"B","text":"B/move-clients  move-clients B","data":{"changes":true}}
base::Json to_json(const Event& event);
base::Result<Event> event_from_json(const base::Json& json);

}  // namespace run
