// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/clients/reconnect_verdict.h"
#include "actions/common/disruptions.h"
#include "actions/jetstream/scaled_group.h"
#include "base/clock.h"
#include "base/json.h"
#include "base/proc.h"
#include "cluster/diagnosis.h"
#include "cluster/outages.h"
#include "cluster/sample.h"
#include "cluster/server_status.h"
#include "findings/finding.h"
#include "platform/server_exit.h"
#include "playbook/step.h"
#include "probe/message_ledger.h"
#include "run/exit_code.h"
#include "run/failure_policy.h"
#include "run/history_entry.h"
#include "run/run_record.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

// The events of a run. They are stored in the journal and are the single source of truth: the run
// state (run_state.h) and all outputs are derived by replaying them.
//
// To add an event type, define a struct here, add it to EventData, and add a map_fields() overload
// in event.cc.
namespace run {

// When a run waits for operator approval: never, after the first node, or after each node.
enum class Approve { never, first_node, each_node };

// The settings that let an operator supervise a run: approval prompts, a shell command that can put
// the run on hold (--hold-while), and webhook notifications. They stay in effect until `natsctl
// resume` overrides them.
struct RunControls {
  Approve approve = Approve::never;
  std::string hold_while = {};      // a shell command; empty: none
  std::string hold_directory = {};  // working directory of hold_while
  std::string notify_file = {};     // absolute path of the webhook URL file, if any
  // The last node that the previous run upgraded. Used when an upgrade passes through intermediate
  // versions, each of which has its own run.
  std::string previous_node = {};
};

// The first event of every run. Records who started the run, its target and its steps.
struct RunStarted {
  static constexpr std::string_view kName = "run_started";
  std::string natsctl = {};  // natsctl version
  std::string command = {};  // subcommand, such as "upgrade"
  // The natsctl arguments without --state-dir, used to repeat the command. They never contain
  // secrets.
  std::vector<std::string> arguments = {};
  std::vector<std::string> cluster_arguments =
      {};                      // those that name the cluster and its credentials
  std::string state_dir = {};  // empty for the default directory
  std::string host = {};
  std::string user = {};  // who started the run: "alice@laptop"
  std::string cluster = {};
  std::string release = {};
  std::string playbook = {};
  std::string plan_file = {};  // the path as given; the text is stored next to the journal
  std::string plan_sha256 = {};
  std::vector<std::string> servers = {};  // cluster members, in plan order
  std::string temp_node = {};
  std::string verified = {};              // success message: "prod runs 2.10.29 (was 2.10.27)"
  std::vector<std::string> changes = {};  // redacted config changes: "ping_max: 2 → 3"
  std::map<std::string, base::milliseconds> forecast = {};  // estimated duration by step ID
  playbook::Steps steps = {};
  RunControls controls = {};
  std::optional<RunRecord> predecessor = {};    // unfinished run that this run takes over
  std::optional<RunRecord> paused_run = {};     // run that stays paused during this run
  bool is_rollback = false;                     // the run undoes an earlier one
  std::vector<std::string> next_releases = {};  // the rest of the upgrade path (path.h)
};

// Facts for the run's history entry that no other event has.
struct HistoryExtended {
  static constexpr std::string_view kName = "history_extended";
  std::vector<std::string> digests = {};      // further ones; see HistoryEntry
  std::optional<HistoryEntry> handover = {};  // the entry as another run of this change has left it
};

// Logged after natsctl stores its record of the run (run_record.h) in the cluster, and again just
// before removing that record. If the record disappears between the two events, another run has
// taken over.
struct RecordChanged {
  static constexpr std::string_view kName = "record_changed";
  bool exists = false;
};

// Findings from the preflight checks or from a step. Findings accumulate across events.
struct FindingsRecorded {
  static constexpr std::string_view kName = "findings_recorded";
  findings::Findings findings = {};
  bool before_run = false;  // true if shown at the confirmation prompt
};

struct RisksAccepted {
  static constexpr std::string_view kName = "risks_accepted";
  std::vector<std::string> entries = {};  // added to the previously accepted risks
};

// Records the state of nodes before they are changed, for health gates to compare against.
struct BaselineRecorded {
  static constexpr std::string_view kName = "baseline_recorded";
  cluster::Baseline baseline = {};
};

// What the current process has measured so far. It has no other record of this if it is killed.
struct Measurements {
  cluster::Outages outages = {};
  std::string paused_consumer = {};  // see ConsumerReport
  base::milliseconds longest_pause{};

  bool operator==(const Measurements&) const = default;
};

// A periodic sample of the cluster state, used only for display. Event::text has one line for each
// stream or consumer that stalled or recovered since the previous sample (cluster/flow_tracker.h).
struct ClusterSampled {
  static constexpr std::string_view kName = "cluster_sampled";
  cluster::ServerStatuses servers = {};
  std::optional<probe::Gaps> gaps = {};        // delivery gaps since the last sample, if probing
  std::vector<std::string> broken_links = {};  // "A received nothing from B"
  std::optional<Measurements> measured = {};   // set if they have changed
};

// A running server, as seen by monitoring and by its platform.
struct ServerProcess {
  std::string server_id = {};
  std::string version = {};
  base::ProcessId process = {};
};

// Records the processes that these members are expected to run from now on (exit_watch.h).
struct ServersObserved {
  static constexpr std::string_view kName = "servers_observed";
  std::map<std::string, ServerProcess> servers = {};  // by node
};

// Records that natsctl is about to stop the server of Event::node.
struct ExitExpected {
  static constexpr std::string_view kName = "exit_expected";
};

// Records that the server of Event::node has exited, although natsctl had not asked it to.
struct ServerExited {
  static constexpr std::string_view kName = "server_exited";
  ServerProcess server = {};
  platform::ServerExit exit = {};
  bool was_changed = false;  // the server had the new version or config

  // An exit without a known cause counts, because it may have been a crash.
  bool is_evidence_against_change() const {
    using enum platform::ExitCause;
    return was_changed && (exit.cause == crash || exit.cause == unknown);
  }
};

// Returns, for example, "B crashed (SIGKILL) on 2.14.5".
std::string describe_exit(const std::string& node, const ServerExited& exited);

struct OrderChanged {
  static constexpr std::string_view kName = "order_changed";
  std::vector<std::string> order = {};  // new order of the remaining nodes
};

struct ReplicasRecorded {
  static constexpr std::string_view kName = "replicas_recorded";
  actions::ScaledGroups scaled = {};  // groups whose replica count must still be restored
};

struct LossRecorded {
  static constexpr std::string_view kName = "loss_recorded";
  std::int64_t lost = 0;  // probe messages lost since this process started
};

// Records the intent to run a step. Synced to disk before the step changes anything.
struct StepStarted {
  static constexpr std::string_view kName = "step_started";
  bool changes = false;
};

// Records that a step was skipped because its change was already in place. The step's health checks
// must still pass.
struct StepSkipped {
  static constexpr std::string_view kName = "step_skipped";
};

// The result of evaluating one health gate condition, for one node or for the whole cluster.
struct GateCondition {
  std::string condition = {};
  std::string node = {};
  bool met = false;
  std::string actual = {};
  std::string expected = {};
};

struct StepWaiting {
  static constexpr std::string_view kName = "step_waiting";
  std::vector<GateCondition> conditions = {};  // empty unless waiting at a health gate
};

// Tells the controller whether the drained Pod (Event::node) may be evicted now. Unlike StepWaiting,
// this event is never dropped or delayed.
struct EvictionSafetyChanged {
  static constexpr std::string_view kName = "eviction_safety_changed";
  bool is_safe = false;
};

// Sums up the step-downs, lame duck notifications and disconnects since the previous event of this kind.
// Follows the work of a step and precedes the end of a run, unless there were none.
struct DisruptionsCaused {
  static constexpr std::string_view kName = "disruptions_caused";
  actions::Disruptions::Counts counts = {};
};

struct StepFinished {
  static constexpr std::string_view kName = "step_finished";
  std::optional<actions::ReconnectVerdict> verdict = {};  // set only for drill steps
};

// Records an actions::Failure, whose message is Event::text, and the response that follows. Synced
// before that response is carried out. A step that is going to be repeated has not failed.
struct StepFailed {
  static constexpr std::string_view kName = "step_failed";
  Evidence evidence = Evidence::none;
  std::string server = {};
  Progress progress = Progress::incomplete;
  std::vector<std::string> risks = {};
  Response response = Response::pause;
};

struct RecoveryStarted {
  static constexpr std::string_view kName = "recovery_started";
  bool is_serving = false;  // the node has not failed, so it is drained as in an upgrade
};

struct RecoveryFinished {
  static constexpr std::string_view kName = "recovery_finished";
  bool recovered = false;
  bool restarted = true;  // false if the server was never stopped
};

// Requests that an operator can send to an existing run.
enum class ControlRequest { pause, abort, rollback, approve };

// Records that the run has started to act on an operator's pause, abort or rollback request.
struct RequestReceived {
  static constexpr std::string_view kName = "request_received";
  ControlRequest request = ControlRequest::abort;
  bool from_elsewhere = false;  // sent to the executing process from another terminal
  std::string by = {};          // "alice@laptop", "the web page (127.0.0.1)"
};

// Records that the run is waiting for operator approval before moving on to the next node.
// Event::node is the completed node, if any. Event::text is the prompt, and Event::step the next step.
// The wait ends when the operator approves, pauses, aborts or rolls back the run, or when natsctl
// exits.
struct ApprovalRequested {
  static constexpr std::string_view kName = "approval_requested";
};

// Records that the operator allowed the run to continue. Event::node is the node that was just
// completed, as in the preceding ApprovalRequested event.
struct ApprovalGiven {
  static constexpr std::string_view kName = "approval_given";
  std::string by = {};
};

// Records that the operator's --hold-while command has put the run on hold before the next node
// (Event::node). Event::text gives the reason, and the event is repeated whenever the reason
// changes.
struct HoldStarted {
  static constexpr std::string_view kName = "hold_started";
};

struct HoldEnded {
  static constexpr std::string_view kName = "hold_ended";
};

// Counts the applications that were connected to a restarted server, and how many have reconnected.
struct ApplicationCount {
  std::int64_t expected = 0;
  std::int64_t reconnected = 0;
  std::int64_t instances = 0;  // application instances at the start of the run
  std::int64_t instances_reconnected = 0;
};

// The impact on JetStream consumers that natsctl observed during the run.
struct ConsumerReport {
  std::string paused_consumer = {};  // "APP/ORDERS/DUR"; empty if no consumer paused
  base::milliseconds longest_pause{};
  std::vector<std::string> disconnected = {};  // clients disconnected to clear a stall
  std::vector<std::string> stalled = {};       // active consumers with a backlog and no progress
};

// What natsctl has found in the way of a rollback; see assess_rollback().
struct RollbackObstacles {
  bool is_blocked = false;
  bool needs_repair = false;            // a rollback would wait for a fault that it cannot end
  std::vector<std::string> risks = {};  // that must be accepted
};

// The reason that a run paused or finished, and the statistics collected up to that point.
struct Ending {
  Reason reason = Reason::internal_error;
  std::optional<probe::ProbeResult> traffic = {};
  cluster::Baseline jetstream = {};  // only cluster::kWholeCluster; empty without JetStream
  ApplicationCount applications = {};
  std::vector<std::string> risks = {};                // risks that must be accepted to continue
  std::vector<std::string> follow_ups = {};           // manual follow-up tasks, one sentence each
  std::vector<std::string> impact = {};               // describes the impact on applications
  std::vector<cluster::RemedyCommand> remedies = {};  // for the problems in `impact`
  // The servers that are unavailable, or that there is evidence about.
  std::vector<std::string> faulty_servers = {};
  ConsumerReport consumers = {};
  cluster::Outages outages = {};  // of the whole run so far
  RollbackObstacles rollback = {};
  std::vector<std::string> canary = {};  // the result of canary analysis, one line each
  bool is_jetstream_partial = false;     // what `jetstream` omits may only be offline
};

// The run is paused, and can be continued with `natsctl resume`.
struct RunPaused {
  static constexpr std::string_view kName = "run_paused";
  Ending ending = {};
};

struct RunResumed {
  static constexpr std::string_view kName = "run_resumed";
  std::string by = {};
  RunControls controls = {};  // settings in effect from now on
};

// The run has finished. It can be rolled back, but not resumed.
struct RunFinished {
  static constexpr std::string_view kName = "run_finished";
  Ending ending = {};
};

// Records that a process leads the path from this hop to the next (path.h). Event::text says what
// it is doing.
struct PathContinued {
  static constexpr std::string_view kName = "path_continued";
  std::string by = {};                     // who has resumed the run; empty if it has not stopped
  RunControls controls = {};               // settings in effect from now on
  std::vector<std::string> releases = {};  // those that are still ahead
};

// Records that the path has stopped between two hops. Event::text says why.
struct PathStopped {
  static constexpr std::string_view kName = "path_stopped";
  Reason reason = Reason::paused;
  std::string by = {};                  // who asked for it
  findings::Findings findings = {};     // that block the next hop
  std::vector<std::string> risks = {};  // that must be accepted to continue
};

using EventData = std::variant<RunStarted,
                               HistoryExtended,
                               RecordChanged,
                               FindingsRecorded,
                               RisksAccepted,
                               BaselineRecorded,
                               ClusterSampled,
                               ServersObserved,
                               ExitExpected,
                               ServerExited,
                               OrderChanged,
                               ReplicasRecorded,
                               LossRecorded,
                               StepStarted,
                               StepSkipped,
                               StepWaiting,
                               EvictionSafetyChanged,
                               DisruptionsCaused,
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
                               RunFinished,
                               PathContinued,
                               PathStopped>;

struct Event {
  std::uint64_t seq = 0;  // starts at 1, without gaps
  base::WallTime time = {};
  std::string run = {};   // run ID
  std::string step = {};  // step ID; empty for run-level events
  std::string node = {};
  std::string text = {};  // user-facing error, cause or wait reason
  EventData data = {};

  template <class Data>
  bool is() const {
    return std::holds_alternative<Data>(data);
  }

  // Returns the event data, or nullptr if the event has a different type.
  template <class Data>
  const Data* as() const {
    return std::get_if<Data>(&data);
  }

  // Returns how the run stopped, or nullptr unless this is a RunPaused or RunFinished event.
  const Ending* ending() const;

  std::string_view name() const;  // "step_started"
};

// Converts events to and from the JSON format used by the journal and by `--output jsonl`:
//
//   {"seq":17,"time":"2026-11-23T08:22:24.8Z","run":"20261123-082216-demo-5c0f1e","event":"step_started",
//    "step":"B/move-clients","node":"B","text":"B/move-clients  move-clients B","data":{"changes":true}}
base::Json to_json(const Event& event);
base::Result<Event> event_from_json(const base::Json& json);

}  // namespace run
