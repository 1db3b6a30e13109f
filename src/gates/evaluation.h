// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/diagnosis.h"
#include "gates/condition.h"

#include <string>
#include <vector>

// Helpers that conditions use to select nodes and build results.
namespace gates {

// Holds either a recent monitoring sample for a node, or the reason why none is available, e.g.
// "connection refused" or "last seen 4s ago". A non-null `sample` always includes /varz data.
struct FreshSample {
  const cluster::Sample* sample = nullptr;
  std::string missing;

  explicit operator bool() const { return sample != nullptr; }
};

FreshSample fresh_sample(const GateContext& context, const std::string& node);

// Returns the nodes that a health condition applies to: the node that the current step acts on, or
// every cluster member for a cluster-wide step (see conditions.h).
std::vector<const plan::Node*> target_nodes(const GateContext& context);

// Returns every server that should be running: the members of all clusters, monitored servers that
// the plan excludes from changes, and the temporary node while it is part of the cluster.
std::vector<const plan::Node*> expected_nodes(const GateContext& context);

// Returns the servers that should be running in the same cluster as `node`, including `node`
// itself.
std::vector<const plan::Node*> cluster_nodes(const GateContext& context, const std::string& node);

// Returns whether the health gate should ignore `node`. The gate that follows a restart ignores the
// other servers that are unavailable, because their faults say nothing about the restarted one
// (invariant I38). The next gate does check them, so no further server is changed until they are
// healthy.
bool is_ignored_node(const GateContext& context, const std::string& node);

// Returns the unavailable servers that should be running, apart from the step's own.
std::vector<cluster::Diagnosis> find_unavailable_peers(const GateContext& context);

// Returns whether the health gate checks the routes between two nodes. The gate that follows a
// restart checks only the restarted node's routes; see is_ignored_node().
bool evaluates_route(const GateContext& context, const std::string& one, const std::string& other);

// Returns the servers that the health gate checks. This normally includes unavailable servers. The
// gate that follows a restart omits them, except for the restarted server (see is_ignored_node()).
std::vector<const plan::Node*> responsive_nodes(const GateContext& context);

// Collects the results of one condition, node by node.
class ConditionResults {
 public:
  explicit ConditionResults(std::string condition) : condition_(std::move(condition)) {}

  void met(const std::string& node, const std::string& actual);
  void not_met(const std::string& node,
               const std::string& actual,
               const std::string& expected,
               const std::string& hint = {});
  // Records a failure that the operator can override by passing `risks` to --accept.
  void not_accepted(const std::string& node,
                    const std::string& actual,
                    const std::string& expected,
                    std::vector<std::string> risks,
                    const std::string& hint = {});
  void blame_change();  // for the last result; see ConditionResult::blames_change
  void unknown(const std::string& node, const std::string& actual, const std::string& expected);
  void add(const std::string& node,
           bool is_met,
           const std::string& actual,
           const std::string& expected);
  void add(ConditionResult result);  // fills in the condition name

  std::size_t size() const { return results_.size(); }

  std::vector<ConditionResult> take() { return std::move(results_); }

 private:
  std::string condition_;
  std::vector<ConditionResult> results_;
};

// Returns the condition with Condition::blames_change set.
Condition blaming_change(Condition condition);

// Joins names with commas ("A, C"). Returns "none" for an empty list.
std::string join_names(const std::vector<std::string>& names);

// Each of these functions returns the health conditions defined in one source file. conditions()
// combines them.
std::vector<Condition> identity_conditions();           // identity.cc
std::vector<Condition> mesh_conditions();               // mesh.cc
std::vector<Condition> route_conditions();              // routes.cc
std::vector<Condition> link_conditions();               // links.cc
std::vector<Condition> client_conditions();             // clients.cc
std::vector<Condition> capacity_conditions();           // capacity.cc
std::vector<Condition> temp_node_conditions();          // temp_node.cc
std::vector<Condition> auth_config_conditions();        // auth_config.cc
std::vector<Condition> auth_failure_conditions();       // auth_failures.cc
std::vector<Condition> jetstream_enabled_conditions();  // jetstream_meta.cc
std::vector<Condition> jetstream_meta_conditions();     // jetstream_meta.cc
std::vector<Condition> jetstream_group_conditions();    // jetstream_groups.cc
std::vector<Condition> jetstream_data_conditions();     // jetstream_data.cc
std::vector<Condition> jetstream_flow_conditions();     // jetstream_flow.cc
std::vector<Condition> quorum_conditions();             // quorum_without_node.cc

// Checks a node's gateway connections and, for a leaf node, the connection to its hub (links.cc).
// Adds no result if the node should have neither.
void check_links(ConditionResults& results, const GateContext& context, const plan::Node& node);

// Returns the nodes in `expected` to which `from` has no route. Stale routes to a server's previous
// process do not count.
std::vector<std::string> missing_routes(const GateContext& context,
                                        const cluster::Sample& from,
                                        const std::vector<const plan::Node*>& expected);

}  // namespace gates
