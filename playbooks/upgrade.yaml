# The procedure from the NATS documentation: a temporary node joins, each member is drained, upgraded and restarted, and the
# temporary node leaves last.
apiVersion: natsctl/v1
kind: Playbook
name: upgrade
summary: Drains, upgrades and restarts one server at a time.

order: [unhealthy-first, cluster-by-cluster, meta-leader-last, fewest-clients-first]

steps:
  - preflight
  - stage-release                                                  # copies the new binary to every node
  - add-temp-node: { gate: temp-node-joined }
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
      - lead-work-queues: { when: jetstream }                      # only in upgrades across 2.11
      - wait: { gate: jetstream-healthy, when: jetstream }         # a failure pauses the run without a rollback
      - compare-interest                                           # checks that subscriptions reach every server
      - analyze-canary                                             # compares applications on changed and unchanged servers
      - restore-replicas                                           # of the server's R1 streams
  - verify-content
  - restore-replicas
  - remove-temp-node: { gate: cluster-healthy }
  - rebalance-leaders: { when: jetstream }                         # only with policy.jetstream.rebalance_leaders
  - compare-interest
  - verify
  - rebalance-clients                                              # restarts leave clients unevenly distributed

# Rolls a failed node back to its previous release.
recover:
  - revert-release
  - restart-node: { gate: node-recovered }

# The gates are in common/gates.yaml.
