# The other members serve the clients of the current one. A temporary node takes no clients.
apiVersion: natsctl/v1
kind: Playbook
name: rolling
summary: Upgrades one member after the other; its clients move to the other members.

order: [unhealthy-first, cluster-by-cluster, meta-leader-last, fewest-clients-first]

steps:
  - preflight
  - stage-release                                                  # copies the new binary to every node
  - add-temp-node: { only_for: system-account, gate: access-joined } # takes no clients; gives natsctl access to every account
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
  - remove-temp-node: { only_for: system-account, gate: access-removed }   # runs last, since the steps below use the access
  - rebalance-leaders: { when: jetstream }                         # with policy.jetstream.rebalance_leaders
  - compare-interest
  - verify
  - rebalance-clients                                              # members that restarted early have few clients

# Returns a node whose step failed to its previous release.
recover:
  - revert-release
  - restart-node: { gate: node-recovered }

# The gates are in common/gates.yaml.
