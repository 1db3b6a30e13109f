# The procedure of the NATS documentation: a temporary node joins, each member is drained, upgraded and restarted, and the
# temporary node leaves last.
apiVersion: natsctl/v1
kind: Playbook
name: temp-node
summary: Like rolling, with a temporary node, so that the cluster never has fewer servers than before.

order: [unhealthy-first, cluster-by-cluster, meta-leader-last, fewest-clients-first]

steps:
  - preflight
  - stage-release                                                  # copies the new binary to every node
  - add-temp-node: { gate: temp-node-joined }
  - backup-streams                                                 # with policy.jetstream.backup
  - verify-content                                                 # with policy.jetstream.verify_content
  - add-replicas                                                   # keeps streams with one or two replicas online
  - each-node:
      - wait: { gate: safe-to-stop }
      - step-down: { when: jetstream }                             # transfers leadership to other servers
      - move-clients                                               # in batches, while the server still runs
      - analyze-canary                                             # the clients and leaders that have just moved still work
      - activate-release
      - restart-node: { gate: node-healthy }                       # through lame duck mode; the platform completes it
      - wait-for-reconnects                                        # reports missing clients
      - lead-work-queues: { when: jetstream }                      # only in upgrades across 2.11
      - wait: { gate: jetstream-healthy, when: jetstream }         # on failure the run pauses and the member keeps the release
      - compare-interest                                           # messages reach the subscribers of every server
      - analyze-canary                                             # applications work as well as on the old servers
  - verify-content
  - restore-replicas
  - remove-temp-node: { gate: cluster-healthy }
  - rebalance-leaders: { when: jetstream }                         # with policy.jetstream.rebalance_leaders
  - compare-interest
  - verify
  - rebalance-clients                                              # members that restarted early have few clients

# Returns a node whose step failed to its previous release.
recover:
  - revert-release
  - restart-node: { gate: node-recovered }

# The other gates are in common/gates.yaml.
gates:
  temp-node-joined:
    all: [temp-node-joined, temp-node-advertised, same-auth-config, full-mesh, route-pools-complete, routes-stable, healthz-ok,
          gateways-connected, meta-peers-match]
  cluster-healthy:
    all: [temp-node-removed, on-target-version, identity-matches-plan, full-mesh, route-pools-complete, routes-stable, healthz-ok,
          gateways-connected, leafnodes-connected,
          jetstream-enabled, meta-leader-agreed, meta-peers-match, meta-peers-current, raft-groups-have-leader, replicas-complete,
          replicas-current, streams-caught-up, no-stream-data-lost, no-consumer-state-lost]
