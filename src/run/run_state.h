// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/common/scaled_group.h"
#include "cluster/sample.h"
#include "findings/acceptances.h"
#include "playbook/step.h"
#include "run/event.h"
#include "run/exit_code.h"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

// State of a run: a fold over its events. Resume, recovery, views and reports depend on it. Only
// bulky data, such as the expected clients, is in files next to the journal (src/README.md).
namespace run {

enum class Phase { running, paused, finished };

// How far a run has come with a member. A recovery and a rollback end in `pending`.
enum class NodePhase {
  pending,
  preparing,   // hooks run and clients move; its server and its next start are as before
  activated,   // its next start has the new release or config
  restarting,  // the platform may have been asked for the restart, whose gate has not passed
  verifying,   // checks and hooks remain; only a rollback stops its server again (I23)
  done,
  recovering,    // it has failed, and returns to its previous release
  rolling_back,  // it serves, and returns to its previous release
};

// Returns whether the member has passed all its changes.
constexpr bool is_changed(NodePhase phase) {
  return phase == NodePhase::verifying || phase == NodePhase::done;
}

constexpr bool is_returning(NodePhase phase) {
  return phase == NodePhase::recovering || phase == NodePhase::rolling_back;
}

// The question of an ApprovalRequested.
struct Question {
  std::uint64_t seq = 0;  // of the event
  std::string node = {};
  std::string text = {};
};

struct RunState {
  std::string run;
  std::string cluster;
  std::string playbook;
  std::string release;
  std::string verified;   // result text when all steps are done: "every member runs 2.10.29"
  std::string command;    // "upgrade"
  std::string plan_file;  // path as specified; the text is stored next to the journal
  std::vector<std::string> arguments;  // see RunStarted
  std::vector<std::string> changes;
  std::string state_dir;
  std::string user;  // who started it
  Oversight oversight;
  playbook::Steps steps;
  cluster::Baseline before;
  std::optional<cluster::JetStreamBaseline> at_last_stop;  // of any server
  Phase phase = Phase::running;
  std::optional<Reason> reason;  // why natsctl last stopped; nothing: it is running, or was killed
  std::string message;           // of that stop, or of a later failure
  std::vector<std::string> open_risks;  // of that stop; see Ending
  bool is_rollback_blocked = false;     // at that stop
  std::vector<std::string> rollback_risks;
  std::vector<std::string> left;
  std::vector<std::string> harm;
  findings::Findings findings;  // of the checks before the run, and of its steps
  findings::Acceptances accepted;

  std::set<std::string> done;          // step IDs, of the list and of the current recovery
  std::optional<std::string> current;  // started, neither finished nor failed
  std::optional<std::string> failed;   // the last failed step, unless it has succeeded since
  std::set<std::string> ever_touched;  // steps with an effect that have begun, also those undone
  std::map<std::string, NodePhase> nodes;  // see phase_of()
  // The ActionType::undo of each effect on the whole cluster that may be present.
  std::vector<std::string> undo;
  std::optional<RunRecord> predecessor;    // see RunStarted
  std::optional<RunRecord> paused_run;     // likewise
  bool is_recorded = false;                // see RecordChanged
  bool has_recovered_node = false;         // since the run was started or resumed
  std::optional<ControlRequest> request;   // pending abort or rollback
  bool request_is_from_elsewhere = false;  // see RequestReceived
  actions::ScaledGroups scaled;            // streams and consumers that are to be restored
  std::string balance;  // the result of the last rebalance of clients: "Clients: A 5, B 6"
  std::size_t failed_drills = 0;  // applications that did not pass
  // Probe messages that handover subscribers lost before earlier pauses and kills. Excludes periods
  // that ended with a failure: a failed server takes the messages in flight with it (I12).
  std::int64_t lost_messages = 0;
  std::int64_t newly_lost_messages = 0;  // since the run was started or resumed

  std::optional<Question> question;  // the run waits for its approval
  std::optional<std::string> hold;   // why --hold-while holds the run
  std::set<std::string> approved;    // the nodes whose upgrade is approved
  // The node whose approval was open when the run paused; empty: none. The last lines of the run have
  // said that `resume` approves it. After kill -9 nobody was told that, so the run asks again.
  std::string unanswered;

  base::WallTime started;
  base::WallTime ended;  // time of the last event

  // Returns whether all steps are done and verified. That is not so after an abort or a rollback.
  bool succeeded() const { return reason == Reason::succeeded; }

  const playbook::Step* find(const std::string& step) const;
  const playbook::Step* find_action(const std::string& action) const;  // the first such step
  std::vector<const playbook::Step*> remaining_steps() const;          // in order
  // Returns the ID of this step, and those of its node's steps directly before it.
  std::vector<std::string> turn_until(const std::string& step) const;
  // Returns the node whose changes have started but are not complete, so that the run cannot pause.
  // Empty: none.
  std::string node_in_progress() const;
  NodePhase phase_of(const std::string& node) const;
  bool has_steps_left(const std::string& node) const;
  bool has_temp_node() const;  // also while it is being added or removed
  std::string version_before(const std::string& node) const;  // empty: unknown
};

// Returns what the cluster has to know about the run.
RunRecord record_of(const RunState& state);

RunState fold(const std::vector<Event>& events);
void apply(RunState& state, const Event& event);

}  // namespace run
