# The upgrade plan: the same servers as before.yaml, with a newer version.
# A is the seed server, and B has a route to A. The full mesh, including the temporary node, forms through gossip.
#
#   export NATSCTL_RELEASES=$PWD/build/releases   # contains VERSION/nats-broker
#   natsctl up examples/seed-server/before.yaml
#   natsctl upgrade examples/seed-server/plan.yaml
#   natsctl down examples/seed-server/plan.yaml
apiVersion: natsctl/v1
kind: ClusterPlan

release:
  version: 2.10.29
  binary: ${NATSCTL_RELEASES}/{release.version}/nats-broker

nodes:
  - name: A
    client: 127.0.0.1:4522
    route: 127.0.0.1:6522
    monitor: 127.0.0.1:8522
    args: [-n, A, -a, 127.0.0.1, -p, "4522", -m, "8522",
           --cluster, "nats://127.0.0.1:6522"]
  - name: B
    client: 127.0.0.1:4533
    route: 127.0.0.1:6533
    monitor: 127.0.0.1:8533
    args: [-n, B, -a, 127.0.0.1, -p, "4533", -m, "8533",
           --cluster, "nats://127.0.0.1:6533",
           --routes, "nats://127.0.0.1:6522"]

# A temporary server that clients can use while A or B restarts.
temp_node:
  use: always
  name: C
  copy_from: A
  client: 127.0.0.1:4544
  route: 127.0.0.1:6544

policy:
  drain: { duration: 2m, grace: 10s }  # the nats-server defaults
  gates: { stable_for: 2s, timeout: 1m }
