apiVersion: natsctl/v1
kind: ClusterPlan
cluster: demo
release: { version: 2.10.29, binary: /opt/nats/2.10.29/nats-server }
defaults:
  monitor: { port: 8222 }
nodes:
  - { name: N1, client: 10.0.0.1:4222, route: 10.0.0.1:6222, config: conf/n1.conf }
  - { name: N2, client: 10.0.0.2:4222, route: 10.0.0.2:6222, config: conf/n2.conf }
  - { name: N3, client: 10.0.0.3:4222, route: 10.0.0.3:6222, config: conf/n3.conf }
policy:
  accept: ["stream-offline:APP/*", "memory-only-data:CACHE"]
