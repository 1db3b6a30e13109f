// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"
#include "plan/cluster_view.h"
#include "plan/plan.h"

#include <set>
#include <string>

// Functions that summarize monitoring data. No I/O.
namespace cluster {

// Summarizes a monitoring snapshot as a ClusterView, which is used to compile a playbook into
// steps. The view contains every node in the plan, plus the temporary node if it is responding.
plan::ClusterView observe(const plan::Plan& plan, const Snapshot& snapshot);

// Returns a node's current state, to be recorded before the node is changed. The server ID and
// version are empty if the node is not responding.
NodeBaseline node_baseline(const std::string& node, const Snapshot& snapshot);

// Describes how a node is monitored, e.g. "http://127.0.0.1:8222" or "the system account".
std::string describe_monitoring(const plan::Node& node);

// Returns whether `varz` comes from a server whose configured name is not `node`.
bool has_other_name(const nats::Varz& varz, const std::string& node);

// Checks that `varz` comes from the expected server. Describes how the name, cluster or client port
// differs from the plan, or returns an empty string if they all match.
std::string mismatch(const plan::Plan& plan, const plan::Node& node, const nats::Varz& varz);

// Reduces a /connz response to a summary: connection counts, application names and the first few
// connections.
Clients summarize_clients(nats::Connz connz);

// Returns the number of client connections, excluding natsctl's test clients, or 0 if the server
// did not report it. Some test clients may be counted if the sample's connection list is truncated.
int client_count(const Sample& sample);
int total_clients(const Snapshot& snapshot);  // of all servers

// Returns a summary such as "12 clients from billing, 10.0.0.7". Unnamed clients are identified by
// host.
std::string describe_clients(const Sample& sample);

// Returns whether a server lists a client with this instance_name(). If it was rejected earlier, its
// credentials have since been corrected.
bool is_connected(const Snapshot& snapshot, const std::string& instance);

// Returns the applications and leaf nodes in the sample that have successfully authenticated with
// this server process.
std::set<std::string> accepted_applications(const Sample& sample);

// Returns the IDs of the server's route peers. A 2.10 peer has four route connections but is listed
// once.
std::set<std::string> route_peers(const Sample& sample);

// Returns the size of the route pool between two servers, which is 1 if either has no pool. Servers
// with different pool sizes may not connect, which a compatibility rule reports.
int expected_pool_size(const nats::Varz& one, const nats::Varz& other);

// Returns the ID of the server's newest route connection, or 0 if it has no routes. The ID
// increases whenever a route reconnects.
std::uint64_t newest_route(const Sample& sample);

}  // namespace cluster
