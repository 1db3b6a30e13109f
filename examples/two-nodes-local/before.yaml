# The cluster before the upgrade.
# Two local servers with routes to each other, as in "Upgrading a Cluster" in the NATS documentation.
#
#   export NATSCTL_RELEASES=$PWD/build/releases   # contains VERSION/nats-broker
#   natsctl up examples/two-nodes-local/before.yaml
#   natsctl upgrade examples/two-nodes-local/plan.yaml
#   natsctl down examples/two-nodes-local/plan.yaml
apiVersion: natsctl/v1
kind: ClusterPlan

release:
  version: 2.10.27
  binary: ${NATSCTL_RELEASES}/{release.version}/nats-broker

defaults:
  config: servers.conf

nodes:
  - name: A
    client: 127.0.0.1:4222
    route: 127.0.0.1:6222
    monitor: 127.0.0.1:8222
    args: [-n, A, -a, 127.0.0.1, -p, "4222", -m, "8222",
           --cluster, "nats://127.0.0.1:6222",
           --routes, "nats://127.0.0.1:6222,nats://127.0.0.1:6333"]
  - name: B
    client: 127.0.0.1:4333
    route: 127.0.0.1:6333
    monitor: 127.0.0.1:8333
    args: [-n, B, -a, 127.0.0.1, -p, "4333", -m, "8333",
           --cluster, "nats://127.0.0.1:6333",
           --routes, "nats://127.0.0.1:6222,nats://127.0.0.1:6333"]

# The system account user, defined in servers.conf.
system_auth: { user: admin, password_file: admin.password }

# A temporary server that clients can use while A or B restarts.
temp_node:
  use: always
  name: C
  copy_from: A
  client: 127.0.0.1:4444
  route: 127.0.0.1:6444

policy:
  drain: { duration: 2m, grace: 10s }  # the nats-server defaults
  gates: { stable_for: 2s, timeout: 1m }
