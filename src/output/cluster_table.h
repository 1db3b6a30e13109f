// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"
#include "cluster/server_status.h"
#include "output/table.h"

#include <map>
#include <string>
#include <vector>

// The server table shown by `natsctl status` and the live view. No I/O.
namespace output {

// Additional notes by node: "done", "in progress", "temporary".
using Notes = std::map<std::string, std::string>;

// Estimated drain duration and method by node: "12s in batches". If empty, the column is omitted.
using Drains = std::map<std::string, std::string>;

// Returns one row per node, in the order of `nodes`. Columns in brackets are optional:
//   server  version  state  [note]  clients  [drain]  in/out msgs  uptime  routes
Table cluster_table(const std::vector<std::string>& nodes,
                    const cluster::Snapshot& snapshot,
                    const Notes& notes,
                    const Terminal& terminal,
                    const Drains& drains = {});

// Returns the narrower table for the live view, which uses only values from the journal.
Table rollout_table(const std::vector<std::string>& nodes,
                    const cluster::ServerStatuses& statuses,
                    const Notes& notes,
                    const Terminal& terminal);

// Returns the names of the sampled server's route peers: "B, C".
std::string routes_of(const cluster::Sample& sample, const cluster::Snapshot& snapshot);

// Returns the table as JSON, for `natsctl status --output json`.
base::Json cluster_json(const std::vector<std::string>& nodes,
                        const cluster::Snapshot& snapshot,
                        const Drains& drains = {});

}  // namespace output
