# Used by `natsctl replace`. No servers are restarted.
apiVersion: natsctl/v1
kind: Playbook
name: replace
summary: Moves streams and clients off a server, then removes the server from the cluster.

release_change: none

steps:
  - preflight
  - add-temp-node: { only_for: system-account, gate: access-joined } # serves no clients; gives natsctl access to every account
  - move-streams
  - lead-work-queues: { when: jetstream }                          # only if the successor brings the cluster across 2.11
  - wait: { gate: replicas-equal, when: jetstream }
  - retire-server
  - remove-temp-node: { only_for: system-account, gate: access-removed }
  - verify

gates:
  access-joined:                                                   # the meta group may still list the stopped server
    all: [temp-node-joined, full-mesh, route-pools-complete]
  replicas-equal:
    all: [jetstream-enabled, meta-leader-agreed, raft-groups-have-leader, replicas-complete, replicas-current, streams-caught-up,
          no-stream-data-lost, no-consumer-state-lost, sources-followed]
