# Used by `natsctl repair`. No servers are restarted.
apiVersion: natsctl/v1
kind: Playbook
name: repair
summary: Rebuilds damaged stream replicas and removes permanently lost peers.

release_change: none

steps:
  - preflight
  - add-temp-node: { only_for: system-account, gate: access-joined } # serves no clients; gives natsctl access to every account
  - remove-peers                                                   # only with --remove-peer
  - repair-streams
  - restore-replicas                                               # cleans up after an earlier run
  - remove-temp-node: { only_for: system-account, gate: access-removed }
  - verify

gates:
  access-joined:                                                   # the meta group may still list the lost peer
    all: [temp-node-joined, full-mesh, route-pools-complete]
