# The upgrade plan: the same servers and configs as before.yaml, with a newer version.
# Three nats-server processes with users and permissions.
#
#   export NATS_SERVERS=/opt/nats      # contains VERSION/nats-server
#   natsctl up examples/three-nodes-real/before.yaml
#   natsctl upgrade examples/three-nodes-real/plan.yaml
#   natsctl down examples/three-nodes-real/plan.yaml
apiVersion: natsctl/v1
kind: ClusterPlan
cluster: shop

release:
  version: 2.15.4
  binary: ${NATS_SERVERS}/{release.version}/nats-server

defaults:
  config: conf/{node}.conf

nodes:
  - { name: n1, client: 127.0.0.1:4211, route: 127.0.0.1:6211, monitor: 127.0.0.1:8211 }
  - { name: n2, client: 127.0.0.1:4221, route: 127.0.0.1:6221, monitor: 127.0.0.1:8221 }
  - { name: n3, client: 127.0.0.1:4231, route: 127.0.0.1:6231, monitor: 127.0.0.1:8231 }

temp_node:
  use: auto
  name: n4
  copy_from: n1
  client: 127.0.0.1:4241
  route: 127.0.0.1:6241

policy:
  drain: { duration: 30s, grace: 2s }  # as in conf/common.conf
  gates: { stable_for: 2s, timeout: 1m }

# Credentials for natsctl's own clients.
auth: { user: probe, password_file: conf/probe.password }

probe: { rate: 50, subscribers: 3 }
