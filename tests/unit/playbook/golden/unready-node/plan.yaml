apiVersion: natsctl/v1
kind: ClusterPlan
cluster: demo
release: { version: 2.10.29, binary: /opt/nats/2.10.29/nats-server }
defaults:
  monitor: { port: 8222 }
nodes:
  - { name: A, client: 10.0.0.1:4222, route: 10.0.0.1:6222, config: conf/a.conf }
  - { name: B, client: 10.0.0.2:4222, route: 10.0.0.2:6222, config: conf/b.conf }
  - { name: D, client: 10.0.0.3:4222, route: 10.0.0.3:6222, config: conf/d.conf }
