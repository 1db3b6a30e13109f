# For changed kernels, host limits, or settings that require a restart. The Pods of a StatefulSet get its template, with whatever is
# pending in it, also another release.
apiVersion: natsctl/v1
kind: Playbook
name: restart
summary: Restarts every member with its current release.

release_change: none                                               # release.version must be the running one
order: [unhealthy-first, cluster-by-cluster, meta-leader-last, fewest-clients-first]

steps:
  - preflight
  - stage-release: { when: template }                              # tries the template of a StatefulSet in a trial Pod
  - add-temp-node: { only_for: system-account, gate: access-joined } # takes no clients; gives natsctl access to every account
  - backup-streams                                                 # with policy.jetstream.backup
  - verify-content                                                 # with policy.jetstream.verify_content
  - add-replicas                                                   # keeps streams with one or two replicas online
  - each-node:
      - wait: { gate: safe-to-stop }
      - step-down: { when: jetstream }                             # transfers leadership to other servers
      - move-clients                                               # in batches, while the server still runs
      - analyze-canary                                             # the clients and leaders that have just moved still work
      - restart-node: { gate: node-healthy }                       # through lame duck mode; the platform completes it
      - wait-for-reconnects                                        # reports missing clients
      - lead-work-queues: { when: template }                       # only if the template brings an upgrade across 2.11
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

# A node that did not start is started once more.
recover:
  - restart-node: { gate: node-recovered }

# The other gates are in common/gates.yaml.
gates:
  node-recovered:
    all: [new-server-id, on-target-version, identity-matches-plan, full-mesh, route-pools-complete, routes-stable,
          healthz-ok-or-catching-up, jetstream-enabled]
