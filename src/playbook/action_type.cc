// SPDX-License-Identifier: Apache-2.0
#include "playbook/action_type.h"

#include <algorithm>

namespace playbook {

using namespace std::chrono_literals;

// NOLINTNEXTLINE(readability-function-size): one row per action
const std::vector<ActionType>& action_types() {
  using enum Effect;
  using enum ActionType::Scope;
  static const std::vector<ActionType> table = {
      {.name = "preflight",
       .meaning = "checks everything that could make the upgrade fail, before the first change",
       .duration = 300ms},
      {.name = "stage-release",
       .meaning = "copies the new binary to the node, or to every node, next to the active one",
       .effect = stages_release,
       .duration = 300ms},
      {.name = "add-temp-node",
       .meaning = "starts the temporary node, which has routes to all members: with the users of a "
                  "member, or only for natsctl's access to every account; with `only_for: "
                  "system-account` it never takes clients",
       .effect = adds_server,
       .scope = temp_node,
       .arguments = {"only_for"},
       .duration = 500ms,
       .undo = "remove-temp-node"},
      {.name = "backup-streams",
       .meaning = "writes every stream with its consumers to `policy.jetstream.backup` and "
                  "verifies the files; omitted without that key",
       .effect = backs_up_streams,
       .duration = 1s},
      {.name = "verify-content",
       .meaning = "compares the messages of the streams in `policy.jetstream.verify_content` on "
                  "all replicas, and with the first such step; omitted without that key",
       .effect = reads_replicas,
       .duration = 1s},
      {.name = "add-replicas",
       .meaning = "scales the streams and consumers of `policy.jetstream.keep_online` to three "
                  "replicas, and waits until these are current; omitted if there are none",
       .effect = adds_replicas,
       .undo = "restore-replicas"},
      {.name = "restore-replicas",
       .meaning = "returns those streams and consumers to their previous replica count and server, "
                  "unless someone else has changed the count; a consumer in use may keep its "
                  "current server",
       .effect = restores_replicas},
      {.name = "remove-peers",
       .meaning =
           "removes the servers in `peers`, which are gone for good, from the JetStream meta "
           "group, and waits until other servers have their replicas; omitted without any",
       .effect = removes_peers,
       .arguments = {"peers"},
       .duration = 8s,
       .undo = "restore-replicas"},
      {.name = "repair-streams",
       .meaning = "rebuilds the replicas of each damaged stream from a good one, after a backup; "
                  "`good` names that replica as `--good` does",
       .effect = rebuilds_replicas,
       .arguments = {"good"},
       .duration = 15s,
       .undo = "restore-replicas"},
      {.name = "move-streams",
       .meaning = "moves the streams and consumers of the server that `natsctl replace` names to "
                  "other servers",
       .effect = moves_replicas,
       .duration = 3s,
       .undo = "cancel-moves"},
      {.name = "cancel-moves",
       .meaning = "cancels the moves from that server that have not ended",
       .effect = moves_replicas},
      {.name = "retire-server",
       .meaning =
           "moves the clients of that server, which must hold no stream, stops it, keeps its "
           "unit from starting again, and removes it from the JetStream meta group",
       .effect = retires_server,
       .duration = 3s,
       .undo = "reinstate-server"},
      {.name = "reinstate-server",
       .meaning = "starts that server again, unless it was removed from the meta group",
       .effect = reinstates_server},
      {.name = "wait",
       .meaning = "waits for its gate; may give a stalled mirror or source another leader"},
      {.name = "step-down",
       .meaning = "transfers the node's JetStream leadership where that is gentler than lame duck "
                  "mode: of the meta group, and of streams and consumers in the accounts that "
                  "natsctl has access to",
       .effect = moves_leaders,
       .scope = each_node,
       .duration = 300ms},
      {.name = "drain",
       .meaning = "disconnects the clients of the node in batches so that they reconnect to other "
                  "servers; requires access to the system account and nats-server 2.10",
       .effect = moves_clients,
       .scope = each_node},
      {.name = "move-clients",
       .meaning = "moves the clients of the node in batches, as long as each of them arrives at "
                  "another server; leaves the others to lame duck mode",
       .effect = drains_server,
       .scope = each_node},
      {.name = "activate-release",
       .meaning = "makes the staged release the active one, which the next start runs",
       .effect = selects_release,
       .scope = each_node,
       .undo = "revert-release"},
      {.name = "revert-release",
       .meaning = "makes the previous release the active one again",
       .effect = selects_release,
       .scope = each_node},
      {.name = "restart-node",
       .meaning = "has the platform stop the server through lame duck mode and start the active "
                  "release; the platform completes this without natsctl",
       .effect = restarts_server,
       .scope = each_node,
       .duration = 500ms},
      {.name = "await-eviction",
       .meaning = "waits until someone else evicts the node's Pod; `natsctl controller` admits "
                  "that during this step",
       .effect = drains_server,
       .scope = each_node},
      {.name = "maintain-host",
       .meaning =
           "waits until the cluster can do without the node, and runs the shell command "
           "`run_local` on this host and `run` on that of the node; they may contain {node} and "
           "{host}",
       .effect = runs_command,
       .scope = each_node,
       .arguments = {"run", "run_local"},
       .duration = 10s,
       .maintains_host = true},
      {.name = "reboot-host",
       .meaning =
           "like restart-node, but the host reboots after the stop; with `if: required`, only "
           "if its distribution asks for that",
       .effect = restarts_server,
       .scope = each_node,
       .arguments = {"if"},
       .duration = 1min,
       .maintains_host = true},
      {.name = "keep-config",
       .meaning = "records the user, binary and process context of each server, and backs up the "
                  "files that `natsctl reload` will replace",
       .effect = keeps_config,
       .duration = 200ms},
      {.name = "install-config",
       .meaning = "replaces those files, so that the next start has the new ones",
       .effect = reloads_config,
       .scope = each_node},
      {.name = "reload-config",
       .meaning =
           "does the same, reloads the server and verifies that it has its config, its "
           "certificate, its clients and their subscriptions; outside of each-node, all servers "
           "reload at once; in `recover`, it loads the previous files",
       .effect = reloads_config,
       .duration = 700ms},
      {.name = "restore-config",
       .meaning = "restores the previous files, and restarts a server that was started with the "
                  "new ones",
       .effect = reloads_config,
       .scope = each_node},
      {.name = "verify-config",
       .meaning = "verifies that the server has loaded its config and presents its certificate",
       .scope = each_node},
      {.name = "wait-for-reconnects",
       .meaning = "waits up to 30 s for the disconnected clients and leaf nodes; fails if the "
                  "servers reject their login, or if most instances of an application stay away",
       .scope = each_node},
      {.name = "analyze-canary",
       .meaning = "compares logins, JetStream API errors, subscriptions and message flow on the "
                  "changed servers with the old ones, and fails at a regression; moves a few "
                  "leaders and leaf nodes to a changed server for that",
       .scope = each_node},
      {.name = "remove-temp-node",
       .meaning = "drains the temporary node, stops it and deletes its configuration",
       .effect = removes_server,
       .scope = temp_node,
       .arguments = {"only_for"}},
      {.name = "run-command",
       .meaning = "runs a shell command on this host, with the name of the node in NATSCTL_NODE",
       .effect = runs_command,
       .arguments = {"command"},
       .duration = 1s},
      {.name = "soak",
       .meaning = "waits for the duration `for`, so that problems of the change can show",
       .arguments = {"for"}},
      {.name = "rebalance-leaders",
       .meaning = "distributes the leaders of streams and of consumers until no server has more "
                  "than 1.2 times the mean, in the accounts that natsctl has access to; omitted "
                  "without `policy.jetstream.rebalance_leaders`",
       .effect = balances_leaders,
       .duration = 2s},
      {.name = "lead-work-queues",
       .meaning =
           "across 2.11, in both directions: lets a member with the newer release lead work queues "
           "and interest streams, since it keeps their acknowledged messages under an older leader",
       .effect = moves_leaders},
      {.name = "compare-interest",
       .meaning = "verifies that each server knows the subscriptions of the others in its cluster, "
                  "so that messages reach them; moves stream leaders in natsctl's account if that "
                  "repairs it",
       .effect = repairs_interest},
      {.name = "rebalance-clients",
       .meaning = "distributes clients evenly, in batches, until no node has more than "
                  "`max_over_mean` times the mean (1.2), rounded up; reports why "
                  "if it cannot",
       .effect = balances_clients,
       .arguments = {"max_over_mean"}},
      {.name = "test-reconnect",
       .meaning = "disconnects one connection of an application after `interval` (1s), and reports "
                  "whether it reconnects to another server within `timeout` (30s); the step of "
                  "`natsctl drill`",
       .effect = moves_clients,
       .arguments = {"application", "library", "interval", "timeout"},
       .duration = 1s},
      {.name = "verify",
       .meaning = "verifies that every member runs the release, was restarted, is healthy and has "
                  "a route to every other, and that JetStream has its servers and data",
       .duration = 300ms},
  };
  return table;
}

const ActionType& action_type(const std::string& name) {
  static const ActionType unknown;
  const auto& table = action_types();
  const auto at = std::find_if(
      table.begin(), table.end(), [&](const ActionType& type) { return type.name == name; });
  return at == table.end() ? unknown : *at;
}

}  // namespace playbook
