// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/jetstream/scaled_group.h"
#include "cluster/sample.h"
#include "findings/acceptances.h"
#include "playbook/footprint.h"
#include "playbook/step.h"
#include "run/event.h"
#include "run/exit_code.h"
#include "run/interruptions.h"
#include "run/node_phase.h"
#include "run/path.h"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

// The state of a run, derived by replaying its events. Resume, recovery, views and reports all use
// it. Only bulky data, such as the expected clients, is kept in separate files next to the journal
// (src/README.md).
namespace run {

enum class Phase { running, paused, finished };

// An approval request that the operator has not answered yet.
struct Question {
  std::uint64_t seq = 0;  // sequence number of the event
  std::string node = {};
  std::string text = {};
};

struct BrokenLink {
  std::optional<base::WallTime> since = {};  // unset once the link works again
  base::nanoseconds longest{};
};

struct RunState {
  std::string run;
  std::string cluster;
  std::string playbook;
  std::string release;
  std::string verified;   // result text when all steps are done: "every member runs 2.10.29"
  std::string command;    // subcommand, such as "upgrade"
  std::string plan_file;  // path as specified; the text is stored next to the journal
  std::vector<std::string> arguments;  // command line, without --state-dir
  std::vector<std::string> cluster_arguments;
  std::vector<std::string> changes;
  std::string state_dir;
  std::string user;                    // who started the run
  std::vector<std::string> operators;  // who started, resumed, aborted or rolled back the run
  std::vector<std::string> approvers;
  std::vector<std::string> digests;      // of the new binaries or images
  std::optional<HistoryEntry> handover;  // what other runs have done for the same change
  bool is_rollback = false;              // the run undoes an earlier one
  RunControls controls;
  playbook::Steps steps;
  cluster::Baseline before;
  std::optional<cluster::JetStreamBaseline> at_last_stop;  // taken at the latest server stop
  Phase phase = Phase::running;
  std::optional<Reason> reason;  // why the run last stopped; nullopt if running or killed
  std::string message;           // describes the last stop or a later failure
  Ending ending;  // of the last stop, with the traffic and the consumers of the whole run
  std::vector<Event> failures;                     // each step that has failed, oldest first
  std::map<std::string, BrokenLink> broken_links;  // by cause
  findings::Findings findings;                     // from preflight checks and steps
  findings::Findings inconclusive = {};  // the open verdicts of the latest canary analysis
  findings::Acceptances accepted;

  std::map<std::string, ServerProcess> servers;             // the watched ones, by node
  std::vector<std::pair<std::string, ServerExited>> exits;  // with their nodes, oldest first
  // Whether streams were scaled by another run, or a server was unwatched while natsctl was not running.
  bool may_have_missed_exit = false;
  // The changed servers that have crashed since the operator last decided to continue (I37).
  std::set<std::string> crashed;
  // Those that the last pause reported. Resuming is the decision to continue despite their crashes,
  // including any during the pause. It takes effect with the first step.
  std::set<std::string> crashed_before_pause;

  std::set<std::string> done;              // completed step IDs, including the current recovery
  std::optional<std::string> current;      // the step in progress
  std::optional<std::string> failed;       // the last failed step, unless it has succeeded since
  StepFailed failure;                      // of that step
  std::set<std::string> ever_touched;      // mutating steps that started, even if later undone
  std::map<std::string, NodePhase> nodes;  // progress by node name
  // The undo action (ActionType::undo) for each cluster-wide change that may still be in effect.
  std::vector<std::string> undo;
  std::set<std::string> provided;  // the steps that have added a provision which is still complete
  // The provisions (Step::provision()) that this process has tried to remove since they were added.
  std::set<std::string> attempted_removals;
  std::map<std::string, base::WallTime> restored_at;  // when a group left `scaled`
  bool has_inherited_stop = false;       // the predecessor's RunRecord::at_stop is not compared yet
  std::optional<RunRecord> predecessor;  // unfinished run that this run took over
  std::optional<RunRecord> paused_run;   // run that stays paused during this run
  bool is_recorded = false;              // the run record is stored in the cluster
  bool has_recovered_node = false;       // since the run was started or resumed
  std::optional<ControlRequest> request;   // pending abort or rollback
  bool request_is_from_elsewhere = false;  // `request` came from another terminal
  actions::ScaledGroups scaled;            // groups whose replica count must be restored
  std::string balance;            // result of the last client rebalance: "Clients: A 5, B 6"
  std::size_t failed_drills = 0;  // applications that failed the drill
  // The number of test messages lost before the run was last paused or killed. Counts only the test
  // subscribers that connect to a new server before disconnecting from the old one, which should
  // never miss a message. Losses during a failed attempt are excluded, because a failed server
  // always loses its in-flight messages (invariant I12).
  std::int64_t lost_messages = 0;
  std::int64_t newly_lost_messages = 0;  // since the run was started or resumed

  std::optional<Question> question;  // the pending approval request
  std::optional<std::string> hold;   // why --hold-while is holding the run
  std::set<std::string> approved;    // the nodes whose upgrade is approved
  // The node that was awaiting approval when the run paused, if any. On pausing, natsctl tells the
  // operator that resuming will count as approval. If natsctl was killed instead, the operator
  // never saw that notice, so this field is unset and the resumed run asks for approval again.
  std::optional<std::string> unanswered;

  PathState path;
  Interruptions interruptions;

  base::WallTime started;
  base::WallTime ended;  // time of the last event

  // Returns whether all steps are done and verified. False after an abort or a rollback.
  bool succeeded() const { return reason == Reason::succeeded; }

  const playbook::Step* find(const std::string& step) const;
  const playbook::Step* find_action(const std::string& action) const;  // first match
  std::vector<const playbook::Step*> remaining_steps() const;          // in order

  playbook::Footprint footprint() const { return footprint_of(steps, ever_touched); }

  // Returns the IDs of `step` and of the steps immediately before it that act on the same node.
  std::vector<std::string> node_steps_through(const std::string& step) const;
  // Returns the node whose changes have started but not completed, or an empty string. The run
  // cannot pause while there is such a node.
  std::string node_in_progress() const;
  NodePhase phase_of(const std::string& node) const;
  bool has_steps_left(const std::string& node) const;
  bool has_temp_node() const;  // also true while the node is being added or removed
  std::string version_before(const std::string& node) const;        // empty if unknown
  const ServerExited* last_exit_of(const std::string& node) const;  // nullptr if there is none
};

// Returns the summary of the run's progress that is stored in the cluster, so that the run can be
// finished from another machine.
RunRecord record_of(const RunState& state);

RunState fold(const std::vector<Event>& events);
void apply(RunState& state, const Event& event);

}  // namespace run
