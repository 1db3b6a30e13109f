# Use after changing the kernel, host limits, or settings that require a restart. StatefulSet Pods are recreated from the current
# template, including any pending changes, even a different version.
apiVersion: natsctl/v1
kind: Playbook
name: restart
summary: Restarts every server on its current version.

release_change: none                                               # release.version must match the running version
order: [unhealthy-first, cluster-by-cluster, meta-leader-last, fewest-clients-first]

steps:
  - preflight
  - stage-release: { when: template }                              # tests the StatefulSet's Pod template in a trial Pod
  - add-temp-node: { only_for: system-account, gate: access-joined } # serves no clients; gives natsctl access to every account
  - backup-streams                                                 # only with policy.jetstream.backup
  - verify-content                                                 # only with policy.jetstream.verify_content
  - each-node:
      - add-replicas                                               # keeps the server's R1 and R2 streams online
      - wait: { gate: safe-to-stop }
      - step-down: { when: jetstream }                             # transfers leadership to other servers
      - move-clients                                               # in batches, while the server is still running
      - analyze-canary                                             # checks the clients and leaders that just moved
      - restart-node: { gate: node-healthy }                       # through lame duck mode; completes even if natsctl exits
      - wait-for-reconnects                                        # reports missing clients
      - lead-work-queues: { when: template }                       # only if the template brings an upgrade across 2.11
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

# If the node fails to start, try once more.
recover:
  - restart-node: { gate: node-recovered }

# The other gates are in common/gates.yaml.
gates:
  node-recovered:
    all: [new-server-id, on-target-version, identity-matches-plan, full-mesh, route-pools-complete, routes-stable,
          healthz-ok-or-catching-up, jetstream-enabled]
