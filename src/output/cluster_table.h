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

// The text for the table's ROLLOUT column by node name, such as "done" or "in progress".
using Notes = std::map<std::string, std::string>;

// The text for the table's DRAIN column by node name: how long moving the node's clients should
// take, and by which method, such as "12s in batches". If the map is empty, the column is omitted.
using Drains = std::map<std::string, std::string>;

// Returns one row per node, in the order of `nodes`. Columns in brackets are optional:
//   server  version  state  [note]  clients  [drain]  in/out msgs  uptime  routes
Table cluster_table(const std::vector<std::string>& nodes,
                    const cluster::Snapshot& snapshot,
                    const Notes& notes,
                    const Terminal& terminal,
                    const Drains& drains = {},
                    const cluster::Inspections& inspections = {});

// Returns a sentence that explains the DRAIN column, or an empty string if the table omits it.
std::string explain_columns(const Table& table);

// Returns the cause, the remedy and the symptoms of each problem, for the text below the table. Lists
// only the first few that are not about a server.
std::string diagnoses_text(const std::vector<cluster::Diagnosis>& problems,
                           const cluster::Snapshot& snapshot,
                           int width);

// Returns a compact server table for the live progress display, built only from data in the run's
// journal.
Table rollout_table(const std::vector<std::string>& nodes,
                    const cluster::ServerStatuses& statuses,
                    const Notes& notes,
                    const Terminal& terminal);

// Returns the names of the sampled server's route peers: "B, C".
std::string routes_of(const cluster::Sample& sample, const cluster::Snapshot& snapshot);

// Returns the table as JSON, for `natsctl status --output json`.
base::Json cluster_json(const std::vector<std::string>& nodes,
                        const cluster::Snapshot& snapshot,
                        const Drains& drains = {},
                        const cluster::Inspections& inspections = {});

// Returns a line for each cluster of a supercluster: "Cluster hub: h1, h2; gateways to east, west".
std::string describe_clusters(const cluster::Snapshot& snapshot);

}  // namespace output
