# The gates that every playbook can use. A playbook may define additional gates, or override these by name.
# Gates without stable_for or timeout inherit them from the plan (policy.gates).
# In a cluster without JetStream, the JetStream conditions pass with a note to that effect.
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
# For the run in which `natsctl restart` takes a faulty server first. Other servers may still be faulty at the first gate.
node-restarted:
  all: [identity-matches-plan, in-service]
cluster-recovered:
  all: [full-mesh, route-pools-complete, healthz-ok, meta-peers-current, raft-groups-have-leader, replicas-current]
  stable_for: 500ms
