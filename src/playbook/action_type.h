// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/units.h"

#include <string>
#include <vector>

// The actions available to playbooks and their static properties: where an action is allowed,
// whether it requires node leases, how it is undone, and its estimated duration. The
// implementations are in src/actions.
namespace playbook {

// The effect of an action on its server or on the cluster.
enum class Effect {
  none,              // read-only: may be repeated at any time
  moves_leaders,     // moves JetStream leadership between servers
  balances_leaders,  // spreads JetStream leadership across all servers
  repairs_interest,  // moves a leader whose subscriptions have not propagated
  moves_clients,     // moves clients away from a server that keeps running
  balances_clients,  // moves clients between all servers
  backs_up_streams,
  reads_replicas,  // requires moving stream leaders
  adds_replicas,   // scales up streams and consumers for the duration of the run
  restores_replicas,
  rebuilds_replicas,  // repairs damaged streams
  removes_peers,      // removes servers from the meta group
  moves_replicas,     // moves replicas to other servers permanently
  retires_server,     // stops a server permanently
  reinstates_server,
  stages_release,   // copies the new release alongside the active one
  selects_release,  // selects the release used at the next start
  keeps_config,     // backs up the current config files
  reloads_config,   // reloads the config or replaces the config files
  drains_server,    // moves the clients of a member that is about to restart
  restarts_server,
  adds_server,  // the added server exits if it stops hearing from natsctl
  removes_server,
  runs_command,  // executes the operator's own command, whose effect is unknown
};

struct ActionType {
  enum class Scope {
    any,
    each_node,  // applies to one server; valid in `each-node` and `recover`
    temp_node,  // applies to the temporary node; invalid in `each-node`
  };

  std::string name;
  std::string meaning;  // description for the docs, schema and runbook
  Effect effect = Effect::none;
  Scope scope = Scope::any;
  std::vector<std::string> arguments = {};
  base::nanoseconds duration{};  // estimate for a local process, without waits
  // The action that reverses this one if the run ends early; empty if there is none.
  std::string undo = {};
  // Whether the action can take down the node's host, including a temporary node running there.
  bool maintains_host = false;

  // Returns whether natsctl must hold the node leases (per-server locks that keep out other runs)
  // to run this action. True for actions that change a server or move clients.
  bool needs_leases() const {
    return effect != Effect::none && effect != Effect::moves_leaders &&
           effect != Effect::balances_leaders && effect != Effect::repairs_interest &&
           !reads_streams();
  }

  // Returns whether the action modifies the node, so that recovery steps are needed if this step or
  // a later one fails.
  bool changes() const {
    return needs_leases() && effect != Effect::moves_clients && effect != Effect::balances_clients;
  }

  // Whether the step is best-effort, meaning that an upgrade can proceed without it
  // (actions/common/best_effort.h).
  bool is_best_effort() const {
    return changes_replicas() || effect == Effect::moves_leaders ||
           effect == Effect::balances_leaders || effect == Effect::balances_clients;
  }

  // Returns whether natsctl responds to a failure of this action by undoing it and ending the run,
  // instead of pausing the run so that it can be resumed.
  bool ends_run_on_failure() const {
    return effect == Effect::rebuilds_replicas || effect == Effect::removes_peers ||
           effect == Effect::moves_replicas || effect == Effect::retires_server;
  }

  // Returns whether `undo` applies only while the action is incomplete.
  bool is_final_once_done() const {
    return effect == Effect::retires_server || effect == Effect::moves_replicas;
  }

  // Returns whether the action comes too late for stalled consumers: it reports them, or removes the
  // access that is needed to clear them.
  bool needs_settled_consumers() const { return name == "verify" || removes_temp_node(); }

  // Returns whether a new run repeats the action anyway, so that its failure need not stop that run.
  bool is_repeated_by_new_run() const {
    return adds_temp_node() || effect == Effect::stages_release ||
           (maintains_host && effect == Effect::runs_command);
  }

  // Whether the step only changes files, with no effect on running servers or clients.
  bool changes_only_files() const {
    return effect == Effect::stages_release || effect == Effect::selects_release ||
           effect == Effect::keeps_config;
  }

  // Returns whether the action can change a host in ways that natsctl cannot track, for example by
  // running a user-supplied command.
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

// Looks up an action by name. For an unknown name, returns a placeholder with an empty name and
// Effect::none.
const ActionType& action_type(const std::string& name);

}  // namespace playbook
