// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"
#include "plan/cluster_view.h"
#include "plan/plan.h"

#include <set>
#include <string>

// Derives plain values from samples. All functions are pure.
namespace cluster {

// Creates the cluster view for compile(). Contains every node of the plan, and the temporary node
// if it responds.
plan::ClusterView observe(const plan::Plan& plan, const Snapshot& snapshot);

// Returns the current state of a node, to be recorded before its change. Server ID and version are
// empty if the node does not respond.
NodeBaseline node_baseline(const std::string& node, const Snapshot& snapshot);

// "http://127.0.0.1:8222", "the system account": how a node is monitored.
std::string describe_monitoring(const plan::Node& node);

// Returns why the monitoring port belongs to another server than the node: name, cluster or client
// port differ from the plan. Empty: they match.
std::string mismatch(const plan::Plan& plan, const plan::Node& node, const nats::Varz& varz);

// Reduces a /connz response to the data that a sample keeps.
Clients summarize_clients(nats::Connz connz);

// Returns the number of client connections without those of natsctl's probe; 0 if not reported. If
// the server has more clients than a sample lists, some of the probe's may be included.
int client_count(const Sample& sample);

// Returns "12 clients of billing, 10.0.0.7". A client without a name is known by its host.
std::string describe_clients(const Sample& sample);

// Returns the applications and leaf nodes whose login the process has accepted, as far as the sample lists them.
std::set<std::string> accepted_applications(const Sample& sample);

// Returns the IDs of the servers to which it has routes. A 2.10 peer has four route connections but
// counts as one server.
std::set<std::string> route_peers(const Sample& sample);

// Returns the ID of its latest route connection, which increases when routes reconnect; 0: no
// routes.
std::uint64_t newest_route(const Sample& sample);

}  // namespace cluster
