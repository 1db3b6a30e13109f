# Used by `natsctl reload`, which determines whether each server needs a reload or a restart, and skips unchanged servers.
apiVersion: natsctl/v1
kind: Playbook
name: reload
summary: Applies changed configs and certificates with a reload, or with a restart if a setting requires one.

release_change: none                                               # release.version must match the running version
order: [unhealthy-first, cluster-by-cluster, meta-leader-last, fewest-clients-first]

steps:
  - preflight                                                      # every server validates its new files
  - stage-release: { when: template }                              # tests the StatefulSet's Pod template in a trial Pod
  - keep-config                                                    # records each server's state and backs up its files
  - add-temp-node: { when: restart, only_for: system-account, gate: access-joined }
  - backup-streams: { when: restart }                              # only with policy.jetstream.backup
  - reload-config: { when: together, gate: config-loaded }         # a route password must change on all servers at once
  - each-node:
      - reload-config: { when: reload, gate: config-loaded }
      - add-replicas: { when: restart }                            # keeps the server's R1 and R2 streams online
      - wait: { when: restart, gate: safe-to-stop }
      - step-down: { when: restart }
      - move-clients: { when: restart }
      - analyze-canary: { when: restart }
      - install-config: { when: restart }                          # only with --config
      - restart-node: { when: restart, gate: node-healthy }
      - verify-config: { when: restart }
      - wait-for-reconnects: { when: restart }
      - wait: { when: restart, gate: jetstream-healthy }
      - compare-interest                                           # checks that subscriptions reach every server
      - analyze-canary                                             # compares applications on changed and unchanged servers
      - restore-replicas: { when: restart }                        # of the server's R1 streams
  - restore-replicas: { when: restart }
  - remove-temp-node: { when: restart, only_for: system-account, gate: access-removed }
  - compare-interest
  - verify
  - rebalance-clients: { when: restart }

# A server that is still running skips restart-node, unless the steps after it fail. Without the previous files, only that step remains.
recover:
  - restore-config
  - restart-node: { gate: config-restored }
  - reload-config: { when: reload, gate: config-restored }
  - wait: { when: jetstream, gate: jetstream-healthy }

# The other gates are in common/gates.yaml.
gates:
  config-loaded:                                                   # a reload takes effect at once, so these times are short
    all: [identity-matches-plan, full-mesh, route-pools-complete, healthz-ok, gateways-connected, leafnodes-connected, jetstream-enabled]
    stable_for: 500ms
    timeout: 30s
  config-restored:                                                 # node-recovered, for a server that may not have restarted
    all: [identity-matches-plan, full-mesh, route-pools-complete, routes-stable, healthz-ok-or-catching-up, jetstream-enabled]
