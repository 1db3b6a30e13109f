# The playbook with which `natsctl controller` prepares a Pod for its eviction. It is like `restart`, but someone else deletes the Pod.
apiVersion: natsctl/v1
kind: Playbook
name: eviction
summary: Moves leaders and clients away from a Pod, waits for its eviction, and verifies its successor.

release_change: none

steps:
  - preflight
  - add-temp-node: { only_for: system-account, gate: access-joined } # takes no clients; gives natsctl access to every account
  - add-replicas                                                   # keeps streams with one or two replicas online
  - each-node:
      - wait: { gate: safe-to-stop }
      - step-down: { when: jetstream }
      - move-clients
      - await-eviction                                             # the webhook admits it now
      - restart-node: { gate: node-healthy }                       # only waits for the next Pod
      - wait-for-reconnects
      - wait: { gate: jetstream-healthy, when: jetstream }
      - compare-interest
  - soak: { for: 1m }                                              # the next eviction of the drain takes over the temporary node and the replicas
  - restore-replicas
  - remove-temp-node: { only_for: system-account, gate: access-removed }   # runs last, since the steps below use the access
  - verify
  - rebalance-clients

# A Pod that did not start is replaced once more.
recover:
  - restart-node: { gate: node-healthy }
