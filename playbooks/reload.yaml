# The playbook of `natsctl reload`. That command finds out which members need a reload and which a restart, and leaves out the others.
apiVersion: natsctl/v1
kind: Playbook
name: reload
summary: Applies changed configs and certificates, by a reload or, if a key requires it, by a restart.

release_change: none                                               # release.version must be the running one
order: [unhealthy-first, cluster-by-cluster, meta-leader-last, fewest-clients-first]

steps:
  - preflight                                                      # every server validates its new files
  - stage-release: { when: template }                              # tries the template of a StatefulSet in a trial Pod
  - keep-config                                                    # records each server, and backs up its files
  - add-temp-node: { when: restart, only_for: system-account, gate: access-joined }
  - backup-streams: { when: restart }                              # with policy.jetstream.backup
  - add-replicas: { when: restart }                                # keeps streams with one or two replicas online
  - reload-config: { when: together, gate: config-loaded }         # a new route password cannot be rolled
  - each-node:
      - reload-config: { when: reload, gate: config-loaded }
      - wait: { when: restart, gate: safe-to-stop }
      - step-down: { when: restart }
      - move-clients: { when: restart }
      - analyze-canary: { when: restart }
      - install-config: { when: restart }                          # with --config
      - restart-node: { when: restart, gate: node-healthy }
      - verify-config: { when: restart }
      - wait-for-reconnects: { when: restart }
      - wait: { when: restart, gate: jetstream-healthy }
      - compare-interest                                           # messages reach the subscribers of every server
      - analyze-canary                                             # applications work as well as on the old servers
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
