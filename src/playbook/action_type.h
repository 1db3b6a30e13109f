// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/units.h"

#include <string>
#include <vector>

// The actions that a playbook may use, and all that natsctl derives from the kind of a step: where
// it is allowed, whether it requires node leases, what a failure undoes, and what a forecast
// expects. The code of an action is in src/actions.
namespace playbook {

// What an action does to the server of its node, or to the cluster.
enum class Effect {
  none,              // read-only: may be repeated at any time
  moves_leaders,     // moves JetStream leadership between servers
  balances_leaders,  // moves it between all servers
  repairs_interest,  // moves a leader only if servers lack its subscriptions
  moves_clients,     // moves clients away from a server that keeps running
  balances_clients,  // moves clients between all servers
  backs_up_streams,
  reads_replicas,  // which requires moving the leaders of their streams
  adds_replicas,   // of streams and consumers, for the duration of the run
  restores_replicas,
  rebuilds_replicas,  // of damaged streams
  removes_peers,      // of the meta group
  moves_replicas,     // to other servers, for good
  retires_server,     // stops it for good
  reinstates_server,
  stages_release,   // stores files next to those in use
  selects_release,  // changes which release the next start runs
  keeps_config,     // copies the config files in use
  reloads_config,   // or replaces its files
  drains_server,    // moves the clients of a member that is about to restart
  restarts_server,
  adds_server,  // one that ends by itself if natsctl is silent
  removes_server,
  runs_command,  // executes the operator's own command, whose effect is unknown
};

struct ActionType {
  enum class Scope {
    any,
    each_node,  // only for one member: in `each-node` and `recover`
    temp_node,  // for the temporary node, and not in `each-node`
  };

  std::string name;
  std::string meaning;  // for documentation, schema and runbook
  Effect effect = Effect::none;
  Scope scope = Scope::any;
  std::vector<std::string> arguments = {};
  base::nanoseconds duration{};  // estimate for a local process, without waits
  // The action that takes the effect back; empty: none does. A run that ends early executes it.
  std::string undo = {};
  // It can take the node's host down, and the temporary node with it.
  bool maintains_host = false;

  // Whether the step changes a server or moves clients.
  bool needs_leases() const {
    return effect != Effect::none && effect != Effect::moves_leaders &&
           effect != Effect::balances_leaders && effect != Effect::repairs_interest &&
           !reads_streams();
  }

  // Whether the node is recovered if the step, or a later one, fails.
  bool changes() const {
    return needs_leases() && effect != Effect::moves_clients && effect != Effect::balances_clients;
  }

  // Whether an upgrade can do without the step (actions/common/help.h).
  bool is_help() const {
    return changes_replicas() || effect == Effect::moves_leaders ||
           effect == Effect::balances_leaders || effect == Effect::balances_clients;
  }

  // Whether a failure ends the run, after its undo. No member has changed, so nothing is worth resuming.
  bool ends_run_on_failure() const {
    return effect == Effect::rebuilds_replicas || effect == Effect::removes_peers ||
           effect == Effect::moves_replicas || effect == Effect::retires_server;
  }

  // Whether no running server and no client notices the step.
  bool changes_only_files() const {
    return effect == Effect::stages_release || effect == Effect::selects_release ||
           effect == Effect::keeps_config;
  }

  // Whether what the step does on a host is beyond the knowledge of the executor.
  bool is_opaque() const {
    return maintains_host || effect == Effect::runs_command || effect == Effect::retires_server ||
           effect == Effect::reinstates_server;
  }

  bool stops_server() const {
    return effect == Effect::restarts_server || effect == Effect::removes_server;
  }

  bool starts_server() const { return restarts_member() || adds_temp_node(); }

  bool reads_streams() const {
    return effect == Effect::backs_up_streams || effect == Effect::reads_replicas;
  }

  bool changes_replicas() const {
    return effect == Effect::adds_replicas || effect == Effect::restores_replicas;
  }

  bool concerns_temp_node() const { return scope == Scope::temp_node; }

  bool restarts_member() const { return effect == Effect::restarts_server; }

  bool adds_temp_node() const { return effect == Effect::adds_server; }

  bool removes_temp_node() const { return effect == Effect::removes_server; }
};

const std::vector<ActionType>& action_types();

// Returns a type without a name and effect if there is no such action.
const ActionType& action_type(const std::string& name);

}  // namespace playbook
