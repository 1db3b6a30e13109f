# Older servers rebuild the JetStream store at their first start, which takes time in proportion to its size, and may lose
# data silently, so the first server is verified, and timeouts are long. `natsctl check` rejects downgrades that are known to
# lose data.
apiVersion: natsctl/v1
kind: Playbook
name: downgrade
summary: Downgrades one server at a time, verifying the first server and allowing time to rebuild JetStream stores.

release_change: downgrade
order: [unhealthy-first, cluster-by-cluster, meta-leader-last, fewest-clients-first]

steps:
  - preflight
  - stage-release                                                  # copies the new binary to every node
  - add-temp-node: { only_for: system-account, gate: access-joined } # serves no clients; gives natsctl access to every account
  - backup-streams                                                 # only with policy.jetstream.backup
  - verify-content                                                 # only with policy.jetstream.verify_content
  - each-node:
      - add-replicas                                               # keeps the server's R1 and R2 streams online
      - wait: { gate: safe-to-stop }
      - step-down: { when: jetstream }                             # transfers leadership to other servers
      - move-clients                                               # in batches, while the server is still running
      - analyze-canary                                             # checks the clients and leaders that just moved
      - activate-release
      - restart-node: { gate: node-healthy }                       # through lame duck mode; completes even if natsctl exits
      - wait-for-reconnects                                        # reports missing clients
      - lead-work-queues: { when: jetstream }                      # only in downgrades across 2.11
      - wait: { gate: jetstream-healthy, when: jetstream }         # a failure pauses the run without a rollback
      - compare-interest                                           # checks that subscriptions reach every server
      - analyze-canary                                             # compares applications on changed and unchanged servers
      - restore-replicas                                           # of the server's R1 streams
  - verify-content
  - restore-replicas
  - remove-temp-node: { only_for: system-account, gate: access-removed }   # runs last, because the steps below need the node
  - rebalance-leaders: { when: jetstream }                         # only with policy.jetstream.rebalance_leaders
  - compare-interest
  - verify
  - rebalance-clients                                              # restarts leave clients unevenly distributed

# Rolls a failed node back to its previous release.
recover:
  - revert-release
  - restart-node: { gate: node-recovered }

# The other gates are in common/gates.yaml.
gates:
  canary-healthy:                                                  # a downgrade always has a canary node
    stable_for: 1m                                                 # default for policy.canary.soak
  jetstream-healthy:
    timeout: 1h                                                    # the store is rebuilt
