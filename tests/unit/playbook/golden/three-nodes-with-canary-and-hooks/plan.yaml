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
temp_node: { use: auto, name: C, client: 10.0.0.9:4222, route: 10.0.0.9:6222 }
policy: { canary: { nodes: 1, soak: 2m } }
hooks:
  before_node: ["echo {node} goes to {release.version}"]
  after_node: [./tell-the-team, "./smoke-test --node {node}"]
