# The gates that every playbook can use. A playbook may define additional gates, or override these by name.
# Gates without stable_for or timeout inherit them from the plan (policy.gates).
# In a cluster without JetStream, the JetStream conditions pass with a note to that effect.
temp-node-joined:
  all: [temp-node-joined, temp-node-advertised, same-auth-config, full-mesh, route-pools-complete, routes-stable, healthz-ok,
        gateways-connected, meta-peers-match]
temp-node-removed:    # for `natsctl remove-temp-node`, after which the servers may run any version
  all: [temp-node-removed, full-mesh, gateways-connected, healthz-ok]
access-joined:
  all: [temp-node-joined, full-mesh, route-pools-complete, meta-peers-match]
  stable_for: 500ms   # the gate before the first stop waits longer
access-removed:
  all: [temp-node-removed, full-mesh]
  stable_for: 500ms
safe-to-stop:
  all: [other-nodes-healthy, capacity-for-clients,
        meta-quorum-without-node, raft-quorum-without-node, offline-accepted, loss-accepted]
node-healthy:
  all: [new-server-id, on-target-version, identity-matches-plan, full-mesh, route-pools-complete, routes-stable,
        healthz-ok-or-catching-up, no-new-auth-failures, jetstream-enabled]
jetstream-healthy:
  all: [jetstream-enabled, meta-leader-agreed, meta-peers-match, meta-peers-current, raft-groups-have-leader, replicas-complete,
        replicas-current, streams-caught-up, no-stream-data-lost, no-consumer-state-lost, sources-followed]
  stable_for: 500ms   # the gate before the next stop waits longer
node-recovered:
  all: [new-server-id, on-previous-version, identity-matches-plan, full-mesh, route-pools-complete, routes-stable,
        healthz-ok-or-catching-up, jetstream-enabled]
# Follows the canary nodes (policy.canary).
canary-healthy:
  all: [healthz-ok, full-mesh, route-pools-complete, routes-stable, gateways-connected, leafnodes-connected, no-new-auth-failures,
        jetstream-enabled, meta-leader-agreed, meta-peers-match, raft-groups-have-leader, replicas-complete, replicas-current,
        no-stream-data-lost, no-consumer-state-lost]
  stable_for: 2m      # the default for policy.canary.soak
cluster-healthy:
  all: [temp-node-removed, on-target-version, identity-matches-plan, full-mesh, route-pools-complete, routes-stable, healthz-ok,
        gateways-connected, leafnodes-connected,
        jetstream-enabled, meta-leader-agreed, meta-peers-match, meta-peers-current, raft-groups-have-leader, replicas-complete,
        replicas-current, streams-caught-up, no-stream-data-lost, no-consumer-state-lost]
# For the run in which `natsctl restart` takes a faulty server first. Other servers may still be faulty at node-restarted.
quorum-without-node:
  all: [meta-quorum-without-node, raft-quorum-without-node]
node-restarted:
  all: [identity-matches-plan, in-service]
cluster-recovered:
  all: [full-mesh, route-pools-complete, healthz-ok, meta-peers-current, raft-groups-have-leader, replicas-current]
  stable_for: 500ms
# For the local clusters of `natsctl up` and `natsctl rehearse`.
cluster-up:
  all: [full-mesh, route-pools-complete, healthz-ok, gateways-connected, meta-leader-agreed, meta-peers-current]
streams-replicated:
  all: [raft-groups-have-leader, replicas-complete, replicas-current, sources-followed]
