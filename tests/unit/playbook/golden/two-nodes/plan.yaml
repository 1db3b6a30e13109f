apiVersion: natsctl/v1
kind: ClusterPlan
cluster: demo
release: { version: 2.14.11, binary: /opt/nats/2.14.11/nats-server }
defaults:
  monitor: { port: 8222 }
nodes:
  - { name: A, client: 10.0.0.1:4222, route: 10.0.0.1:6222, config: conf/a.conf }
  - { name: B, client: 10.0.0.2:4222, route: 10.0.0.2:6222, config: conf/b.conf }
temp_node: { use: auto, name: C, client: 10.0.0.9:4222, route: 10.0.0.9:6222 }
policy: { drain: { duration: 30s, grace: 10s } }
