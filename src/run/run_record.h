// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/jetstream/scaled_group.h"
#include "base/json.h"
#include "base/units.h"
#include "cluster/sample.h"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

// The record of an unfinished run, stored in the cluster so that the same command can finish the
// run from any machine (invariant I28). It contains only what cannot be read from the servers, and never
// commands, paths or secrets.
//
// The record is untrusted, because anyone who controls a server can write it. At most, it can make
// a run skip a restart, remove its own temporary node, or scale a Raft group in this cluster from
// three replicas down to one or two. The confirmation prompt shows all of these. It can also make
// `status` suggest a rollback to some version, and pause a run for data that seems to be missing.
namespace run {

// The format of the document that holds the record (leases.h). Format 2 added the direction,
// format 3 `at_stop`, and format 4 `final_release` and the request in the lease.
inline constexpr std::int64_t kRecordFormat = 4;

// Whether a run is making its change or undoing it. A record of format 1 does not say.
enum class Direction { unknown, forward, rollback };

struct RunRecord {
  std::string run = {};
  std::string user = {};  // "alice@laptop"
  base::WallTime started = {};
  std::string playbook = {};
  std::string release = {};
  std::string final_release = {};  // of its path, if more hops follow; only shown
  Direction direction = Direction::forward;
  std::string previous_release = {};  // the version that a rollback restores; empty for a config
  // The original server ID of each member that the run has started to change.
  std::map<std::string, std::string> server_ids = {};
  std::string node_in_progress = {};
  std::string failed_step = {};        // keeps a new run from treating a failure as normal
  std::vector<std::string> undo = {};  // actions that undo cluster-wide changes
  actions::ScaledGroups scaled = {};
  std::size_t unlisted_groups = 0;  // scaled groups that do not fit into the record
  // The JetStream state before the stop of `node_in_progress`, until a health gate has compared it
  // with the state after the restart. A stored record has only as many streams as fit.
  std::optional<cluster::JetStreamBaseline> at_stop = {};
  // The record of another run that stays paused while this run executes. That record is restored to
  // the cluster when this run ends. Records nest only one level deep.
  std::shared_ptr<const RunRecord> paused_run = {};

  bool keeps_paused(const std::string& other) const {
    return paused_run && paused_run->run == other;
  }

  // Returns whether a later run has to clean up, even if this one has ended.
  bool has_leftovers() const { return !scaled.empty(); }

  bool is_rolling_back() const { return direction == Direction::rollback; }

  // Returns whether the run has started changing a member, has failed or is rolling back, and so has
  // progress that must be preserved.
  bool is_under_way() const {
    return !server_ids.empty() || !node_in_progress.empty() || !failed_step.empty() ||
           is_rolling_back();
  }
};

// Serializes the record. The list of temporarily scaled streams and consumers is truncated to 180
// kB, dropping consumers first.
base::Json to_json(const RunRecord& record);

// Parses a run record. The input is untrusted, so parsing fails with ErrorCode::invalid if the
// record contains cleanup work that natsctl would never have written, such as restoring an
// unexpected replica count.
base::Result<RunRecord> record_from_json(const base::Json& json);

// Fails with ErrorCode::invalid unless natsctl can read a document with this `format` number.
base::Result<void> check_record_format(const base::Json& format);

// Describes a run in one line, for example "run 20261123-082216-demo-5c0f1e (user alice@laptop,
// target 2.10.27, started 2026-11-23 08:22 UTC)".
std::string describe_run(const RunRecord& record);

}  // namespace run
