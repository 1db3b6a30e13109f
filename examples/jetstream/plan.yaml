# Three local nats-server processes with JetStream. See README.md.
apiVersion: natsctl/v1
kind: ClusterPlan
cluster: shop

release:
  version: 2.9.10
  binary: ${NATS_SERVERS}/{release.version}/nats-server

defaults:
  config: "{node}.conf"

nodes:
  - { name: n1, client: 127.0.0.1:4211, route: 127.0.0.1:6211, monitor: 127.0.0.1:8211 }
  - { name: n2, client: 127.0.0.1:4221, route: 127.0.0.1:6221, monitor: 127.0.0.1:8221 }
  - { name: n3, client: 127.0.0.1:4231, route: 127.0.0.1:6231, monitor: 127.0.0.1:8231 }
