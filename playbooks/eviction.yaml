# Used by `natsctl controller` to drain a Pod for eviction. Like `restart`, except that the eviction deletes the Pod, not natsctl.
apiVersion: natsctl/v1
kind: Playbook
name: eviction
summary: Moves leaders and clients away from a Pod, waits for its eviction, and verifies the replacement Pod.

release_change: none

steps:
  - preflight
  - add-temp-node: { only_for: system-account, gate: access-joined } # serves no clients; gives natsctl access to every account
  - add-replicas                                                   # keeps R1 and R2 streams online
  - each-node:
      - wait: { gate: safe-to-stop }
      - step-down: { when: jetstream }
      - move-clients
      - await-eviction                                             # the webhook now allows the eviction
      - restart-node: { gate: node-healthy }                       # only waits for the replacement Pod
      - wait-for-reconnects
      - wait: { gate: jetstream-healthy, when: jetstream }
      - compare-interest
  - soak: { for: 1m }                                              # lets the next eviction reuse the temporary node and added replicas
  - restore-replicas
  - remove-temp-node: { only_for: system-account, gate: access-removed }   # runs last, because the steps below need the node
  - verify
  - rebalance-clients

# If the Pod fails to start, replace it once more.
recover:
  - restart-node: { gate: node-healthy }
