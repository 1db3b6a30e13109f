// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/event.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

// An upgrade through intermediate versions is one run to its operator. To the runner, each hop is a
// run with its own steps, plan and journal. This file joins the two views. No I/O.
//
// The ID of the first hop is that of the path, and later hops append their number:
//
//   20261123-071530-demo-5c0f1e         run_started … run_finished, path_continued
//   20261123-071530-demo-5c0f1e-hop2    run_started … run_finished
//
// What happens between two hops is appended to the journal of the earlier one. Folding the events of
// all hops (path_reader.h) yields the state of the current hop, with the others in RunState::path.
// Outputs therefore ask result_of() instead of RunState::reason. A plain run is a path of one hop.
namespace run {

struct RunState;

struct PathState {
  std::vector<std::string> next_releases;  // after that of the current hop
  std::vector<std::shared_ptr<const RunState>> other_hops;
  bool is_between_hops = false;     // the current hop has finished, and the path has not
  std::string message;              // between hops: what natsctl is doing, or why it has stopped
  std::optional<PathStopped> stop;  // between hops: unset while natsctl is running, or if killed
  base::WallTime hop_ended;         // when the current hop last stopped
  std::uint64_t events = 0;         // in the current hop's journal
};

// One release on a path.
struct Hop {
  std::string release;
  const RunState* state = nullptr;  // of the last attempt; null if there has been none
};

std::string path_id_of(const std::string& run);
std::string hop_id_of(const std::string& run, int number);  // the first hop has the number 1
bool is_later_hop(const std::string& run);

// Called by apply(), before the event changes anything else. An event of another hop makes that one
// the current hop.
void apply_to_path(RunState& state, const Event& event);

// Returns whether the path is still open if its current hop finishes for this reason. A later hop
// that is refused before it restarts a server does not end the path, and can be tried again.
bool leads_to_next_hop(const RunState& state, Reason reason);

bool has_several_hops(const RunState& state);

// Returns the hops that have begun, including failed attempts, oldest first.
std::vector<const RunState*> attempts_of(const RunState& state);

// Returns each release of the path, whether or not its hop has begun.
std::vector<Hop> hops_of(const RunState& state);

// Returns the hop whose release the servers run between hops, or nullptr if none has succeeded.
const RunState* last_reached_hop(const RunState& state);

std::string target_of(const RunState& state);  // the last release
base::WallTime start_of(const RunState& state);

// Why the run has stopped, as a reason and as a text. No reason: it is running, or was killed.
std::optional<Reason> result_of(const RunState& state);
const std::string& message_of(const RunState& state);

bool can_resume(const RunState& state);

// Returns whether the event, which has been applied to `state`, stops the whole run.
bool stops_run(const Event& event, const RunState& state);

// Like change_of(), for all hops together.
HistoryEntry change_of_path(const RunState& state);

}  // namespace run
