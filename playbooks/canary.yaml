# The number of canary nodes and the soak time come from the plan (policy.canary). With on_failure: rollback, a failed
# canary is rolled back to its previous release.
apiVersion: natsctl/v1
kind: Playbook
name: canary
summary: Upgrades one server, waits for it to stay healthy for a soak period, then upgrades the rest.

order: [unhealthy-first, cluster-by-cluster, meta-leader-last, fewest-clients-first]

steps:
  - preflight
  - stage-release                                                  # copies the new binary to every node
  - add-temp-node: { only_for: system-account, gate: access-joined } # serves no clients; gives natsctl access to every account
  - backup-streams                                                 # only with policy.jetstream.backup
  - verify-content                                                 # only with policy.jetstream.verify_content
  - add-replicas                                                   # keeps R1 and R2 streams online
  - each-node:
      - wait: { gate: safe-to-stop }
      - step-down: { when: jetstream }                             # transfers leadership to other servers
      - move-clients                                               # in batches, while the server is still running
      - analyze-canary                                             # checks the clients and leaders that just moved
      - activate-release
      - restart-node: { gate: node-healthy }                       # through lame duck mode; completes even if natsctl exits
      - wait-for-reconnects                                        # reports missing clients
      - lead-work-queues: { when: jetstream }                      # only in upgrades across 2.11
      - wait: { gate: jetstream-healthy, when: jetstream }         # a failure pauses the run without a rollback
      - compare-interest                                           # checks that subscriptions reach every server
      - analyze-canary                                             # compares applications on changed and unchanged servers
  - verify-content
  - restore-replicas
  - remove-temp-node: { only_for: system-account, gate: access-removed }   # runs last, because the steps below need the node
  - rebalance-leaders: { when: jetstream }                         # only with policy.jetstream.rebalance_leaders
  - compare-interest
  - verify
  - rebalance-clients                                              # restarts leave clients unevenly distributed

# Runs after the first server, because some problems only surface under real traffic.
canary:
  - wait: { gate: canary-healthy }

# Rolls a failed node back to its previous release.
recover:
  - revert-release
  - restart-node: { gate: node-recovered }

# The other gates are in common/gates.yaml.
gates:
  canary-healthy:
    all: [healthz-ok, full-mesh, route-pools-complete, routes-stable, gateways-connected, leafnodes-connected, no-new-auth-failures,
          jetstream-enabled, meta-leader-agreed, meta-peers-match, raft-groups-have-leader, replicas-complete, replicas-current,
          no-stream-data-lost, no-consumer-state-lost]
    stable_for: 2m                                                 # default for policy.canary.soak
