// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"
#include "cluster/server_status.h"
#include "output/table.h"

#include <map>
#include <string>
#include <vector>

// Table of a cluster's servers, one row each, for `natsctl status` and the live view. Pure.
namespace output {

// Additional notes by node: "done", "in progress", "temporary".
using Notes = std::map<std::string, std::string>;

// Forecast drain duration and method by node: "12s in batches". Empty: not shown.
using Drains = std::map<std::string, std::string>;

// Returns one row per node, in the order of `nodes`. Columns in brackets are optional:
//   server  version  state  [note]  clients  [drain]  in/out msgs  uptime  routes
Table cluster_table(const std::vector<std::string>& nodes,
                    const cluster::Snapshot& snapshot,
                    const Notes& notes,
                    const Terminal& terminal,
                    const Drains& drains = {});

// Returns the narrower table of the live view, which has only the values of the journal.
Table rollout_table(const std::vector<std::string>& nodes,
                    const cluster::ServerStatuses& statuses,
                    const Notes& notes,
                    const Terminal& terminal);

// Returns the servers to which it has routes, by the names that they report: "B, C".
std::string routes_of(const cluster::Sample& sample, const cluster::Snapshot& snapshot);

// Returns the table as JSON, for `natsctl status --output json`.
base::Json cluster_json(const std::vector<std::string>& nodes,
                        const cluster::Snapshot& snapshot,
                        const Drains& drains = {});

}  // namespace output
