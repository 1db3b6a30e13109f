// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/common/scaled_group.h"
#include "base/json.h"
#include "base/units.h"

#include <map>
#include <memory>
#include <string>
#include <vector>

// What the cluster knows about its unfinished run (I28). With it, the same command finishes the run
// from any machine. It has only what the servers cannot show, and neither commands, paths nor secrets.
//
// Whoever controls a server can write it, so it is untrusted. It can only make a run skip a restart,
// remove its own temporary node, and scale a group of this cluster from three replicas to one or two.
// The operator sees all of that before the confirmation.
namespace run {

struct RunRecord {
  std::string run = {};
  std::string user = {};  // "alice@laptop"
  base::WallTime started = {};
  std::string playbook = {};
  std::string release = {};
  // The members whose change has begun, each with its server ID before that.
  std::map<std::string, std::string> server_ids = {};
  std::string node_in_progress = {};
  std::string failed_step = {};        // whose failure a new run would take for the normal state
  std::vector<std::string> undo = {};  // as in RunState
  actions::ScaledGroups scaled = {};
  std::size_t unlisted_groups = 0;  // are scaled, too, but do not fit into the record
  // The run that stays paused during this one, and whose record returns afterwards. It has none itself.
  std::shared_ptr<const RunRecord> paused_run = {};

  bool keeps_paused(const std::string& other) const {
    return paused_run && paused_run->run == other;
  }

  // Returns whether the run has changed a member or has failed, so that only it can go on from there.
  bool is_under_way() const {
    return !server_ids.empty() || !node_in_progress.empty() || !failed_step.empty();
  }
};

// The result has at most 180 kB of scaled groups, streams first.
base::Json to_json(const RunRecord& record);

// ErrorCode::invalid: it has an undo that natsctl would never have written.
base::Result<RunRecord> record_from_json(const base::Json& json);

// Returns "run 20261123-082216-demo-5c0f1e of alice@laptop (to 2.10.27, since 2026-11-23 08:22 UTC)".
std::string describe_run(const RunRecord& record);

}  // namespace run
