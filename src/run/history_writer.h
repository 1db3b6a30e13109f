// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/cluster_history.h"
#include "run/exit_code.h"
#include "run/recorder.h"
#include "run/runner_context.h"

#include <optional>
#include <set>
#include <string>
#include <vector>

namespace run {

// Keeps a run's entry in the cluster's history up to date. The entry is written before the first
// change, so a run that is killed has one too. A failure to write never stops the run.
class HistoryWriter {
 public:
  // The arguments must outlive this object.
  HistoryWriter(RunnerContext& context, Recorder& recorder);

  // Writes the entry if it has gained a fact. The run must hold the lease.
  void update();

  // Writes the entry with its result, except to the `unreachable` members. Returns a sentence for the
  // operator if that fails, or else an empty string.
  std::string finish(Reason result, const std::vector<std::string>& unreachable);

  // Journals what the run that has taken over has added to the change.
  void follow_successor();

 private:
  void collect_facts();
  std::vector<std::string> find_new_digests();
  void find_previous_builds();
  std::string write(std::optional<Reason> result, const std::vector<std::string>& skipped);

  RunnerContext& context_;
  Recorder& recorder_;
  std::optional<std::size_t> written_facts_;  // their number at the last update()
  bool has_sought_predecessor_ = false;
  std::optional<HistoryEntry> superseded_;  // another change, which this run has ended
  PreviousBuilds previous_builds_;
  std::set<std::string> identified_;  // the members whose digest has been looked up
};

}  // namespace run
