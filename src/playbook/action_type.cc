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
       .meaning = "runs the preflight checks before anything is changed",
       .duration = 300ms},
      {.name = "stage-release",
       .meaning =
           "copies the new binary to the node, or to every node, alongside the active binary",
       .effect = stages_release,
       .duration = 300ms},
      {.name = "add-temp-node",
       .meaning =
           "starts the temporary node with routes to all cluster members; the node either serves "
           "clients, with users copied from a member, or is used only to give natsctl access to "
           "every account; with `only_for: system-account`, it never serves clients",
       .effect = adds_server,
       .scope = temp_node,
       .arguments = {"only_for"},
       .duration = 500ms,
       .undo = "remove-temp-node"},
      {.name = "backup-streams",
       .meaning = "backs up every stream and its consumers to `policy.jetstream.backup` and "
                  "verifies the files; skipped if that key is not set",
       .effect = backs_up_streams,
       .duration = 1s},
      {.name = "verify-content",
       .meaning = "verifies that the streams listed in `policy.jetstream.verify_content` have the "
                  "same messages on all replicas, and that the messages match those seen by the "
                  "first verify-content step; skipped if that key is not set",
       .effect = reads_replicas,
       .duration = 1s},
      {.name = "add-replicas",
       .meaning =
           "scales the streams and consumers selected by `policy.jetstream.keep_online` to three "
           "replicas and waits for the new replicas to catch up; skipped if none are selected; in "
           "`each-node`, scales only those of the node, unless the versions rule out scaling while "
           "they are mixed, in which case it runs once before the first node",
       .effect = adds_replicas,
       .undo = "restore-replicas"},
      {.name = "restore-replicas",
       .meaning = "restores the original replica count and placement of scaled-up streams and "
                  "consumers, unless someone else has changed the count; an active consumer may "
                  "stay on its current server; in `each-node`, leaves to a later restore-replicas "
                  "step whatever another node's restart may need",
       .effect = restores_replicas},
      {.name = "remove-peers",
       .meaning = "removes the permanently lost servers listed in `peers` from the JetStream meta "
                  "group and waits for their replicas to be rebuilt on other servers; skipped if "
                  "`peers` is empty",
       .effect = removes_peers,
       .arguments = {"peers"},
       .duration = 8s,
       .undo = "restore-replicas"},
      {.name = "repair-streams",
       .meaning = "backs up each damaged stream and rebuilds its replicas from an intact one; the "
                  "`good` argument selects the replica to copy from, like the `--good` option",
       .effect = rebuilds_replicas,
       .arguments = {"good"},
       .duration = 15s,
       .undo = "restore-replicas"},
      {.name = "move-streams",
       .meaning = "moves all streams and consumers off the server being replaced",
       .effect = moves_replicas,
       .duration = 3s,
       .undo = "cancel-moves"},
      {.name = "cancel-moves",
       .meaning = "cancels any unfinished stream moves off the server being replaced",
       .effect = moves_replicas},
      {.name = "retire-server",
       .meaning =
           "drains and stops the server being replaced, prevents its unit from starting again, and "
           "removes it from the JetStream meta group; the server must no longer host any streams",
       .effect = retires_server,
       .duration = 3s,
       .undo = "reinstate-server"},
      {.name = "reinstate-server",
       .meaning =
           "restarts a retired server, unless it has already been removed from the meta group",
       .effect = reinstates_server},
      {.name = "wait",
       .meaning = "waits for a set of health checks (a gate) to pass; may move the leader of a "
                  "stalled mirror or source"},
      {.name = "step-down",
       .meaning = "moves JetStream leadership off the node when that is less disruptive than lame "
                  "duck mode; covers the meta group, and the streams and consumers in accounts "
                  "that natsctl can access",
       .effect = moves_leaders,
       .scope = each_node,
       .duration = 300ms},
      {.name = "drain",
       .meaning = "disconnects the node's clients in batches so that they reconnect to other "
                  "servers; requires system account access and nats-server 2.10",
       .effect = moves_clients,
       .scope = each_node},
      {.name = "move-clients",
       .meaning = "moves the node's clients to other servers in batches, and stops if any fail to "
                  "reconnect elsewhere; lame duck mode handles the remaining clients",
       .effect = drains_server,
       .scope = each_node},
      {.name = "activate-release",
       .meaning = "activates the staged release, so that the server runs it after the next start",
       .effect = selects_release,
       .scope = each_node,
       .undo = "revert-release"},
      {.name = "revert-release",
       .meaning = "reactivates the previous release",
       .effect = selects_release,
       .scope = each_node},
      {.name = "restart-node",
       .meaning = "asks the server's host, container runtime or Kubernetes to stop the server "
                  "using lame duck mode and restart it with the active release; the restart "
                  "completes even if natsctl exits",
       .effect = restarts_server,
       .scope = each_node,
       .duration = 500ms},
      {.name = "await-eviction",
       .meaning = "waits for the node's Pod to be evicted; `natsctl controller` allows the "
                  "eviction during this step",
       .effect = drains_server,
       .scope = each_node},
      {.name = "maintain-host",
       .meaning = "waits until the node is safe to stop, then runs the shell command `run_local` "
                  "locally and `run` on the node's host; both may contain {node} and {host}",
       .effect = runs_command,
       .scope = each_node,
       .arguments = {"run", "run_local"},
       .duration = 10s,
       .maintains_host = true},
      {.name = "reboot-host",
       .meaning = "works like restart-node, but reboots the host after stopping the server; with "
                  "`if: required`, reboots only if the operating system requires it",
       .effect = restarts_server,
       .scope = each_node,
       .arguments = {"if"},
       .duration = 1min,
       .maintains_host = true},
      {.name = "keep-config",
       .meaning =
           "records how each server was started (user, binary and environment), and backs up the "
           "files that `natsctl reload` will replace",
       .effect = keeps_config,
       .duration = 200ms},
      {.name = "install-config",
       .meaning = "installs the new config files, which take effect at the next start",
       .effect = reloads_config,
       .scope = each_node},
      {.name = "reload-config",
       .meaning =
           "installs the new config files, reloads the server, and verifies its config, "
           "certificate, clients and subscriptions; reloads all servers at once if used outside an "
           "each-node block, and restores the previous files if used in a `recover` block",
       .effect = reloads_config,
       .duration = 700ms},
      {.name = "restore-config",
       .meaning = "restores the previous config files, and restarts the server if it was started "
                  "with the new files",
       .effect = reloads_config,
       .scope = each_node},
      {.name = "verify-config",
       .meaning = "verifies that the server has loaded its config and presents its certificate",
       .scope = each_node},
      {.name = "wait-for-reconnects",
       .meaning = "waits up to 30 s for disconnected clients and leaf nodes to reconnect; fails if "
                  "the servers reject their credentials, or if most instances of an application do "
                  "not reconnect",
       .scope = each_node},
      {.name = "analyze-canary",
       .meaning = "compares authentication, JetStream API requests, publishes and the progress of "
                  "consumers and subscriptions on updated and old servers, and fails on a "
                  "regression or stuck work; moves a few leaders and clients for "
                  "that comparison; before an approval or a soak, moves a share of each "
                  "application to the restarted server",
       .scope = each_node},
      {.name = "remove-temp-node",
       .meaning = "drains the temporary node, stops it and deletes its configuration",
       .effect = removes_server,
       .scope = temp_node,
       .arguments = {"only_for"}},
      {.name = "run-command",
       .meaning = "runs a local shell command with NATSCTL_NODE set to the node name",
       .effect = runs_command,
       .arguments = {"command"},
       .duration = 1s},
      {.name = "soak",
       .meaning = "waits for the duration given in `for`, so that problems have time to surface",
       .arguments = {"for"}},
      {.name = "rebalance-leaders",
       .meaning = "rebalances stream and consumer leaders, in accounts that natsctl can access, "
                  "until no server has more than 1.2 times the mean; skipped unless "
                  "`policy.jetstream.rebalance_leaders` is enabled",
       .effect = balances_leaders,
       .duration = 2s},
      {.name = "lead-work-queues",
       .meaning = "moves the leaders of work queue and interest streams to a server running the "
                  "newer version when upgrading or downgrading across 2.11, because newer "
                  "followers retain acked messages under an older leader",
       .effect = moves_leaders},
      {.name = "compare-interest",
       .meaning = "verifies that subscriptions have propagated to every server in the cluster, so "
                  "that messages reach their subscribers; moves stream leaders in the account that "
                  "natsctl connects to if that restores missing interest",
       .effect = repairs_interest},
      {.name = "rebalance-clients",
       .meaning = "moves clients in batches until no node has more than "
                  "1.2 times the mean, rounded up; reports the reason if that is not possible",
       .effect = balances_clients},
      {.name = "test-reconnect",
       .meaning = "closes one connection of an application after `interval` (default 1s) and "
                  "reports whether it reconnects to another server within `timeout` (default 30s); "
                  "used by `natsctl drill`",
       .effect = moves_clients,
       .arguments = {"application", "library", "interval", "timeout"},
       .duration = 1s},
      {.name = "verify",
       .meaning =
           "verifies that every server runs the target version, was restarted, is healthy and has "
           "routes to all its peers, and that no JetStream servers or data are missing",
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
