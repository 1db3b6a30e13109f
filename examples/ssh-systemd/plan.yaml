# Three ssh hosts that run nats-server as a systemd unit. `natsctl discover --ssh h1,h2,h3 --sudo` generates a plan like this one.
# natsctl uses your ssh config, agent and jump hosts. See ./sudoers for the required sudo rule.
apiVersion: natsctl/v1
kind: ClusterPlan
cluster: orders
release:
  version: 2.15.4                      # installed with apt if available, otherwise downloaded locally and copied
defaults:
  config: /etc/nats-server.conf        # on the host
  executor:
    type: ssh
    sudo: true
    service: nats-server               # the systemd unit whose binary is upgraded
    dir: /var/lib/natsctl/{node}       # created by natsctl; stores the old binary
nodes:
  - { name: A, client: 10.0.0.1:4222, route: 10.0.0.1:6222, monitor: 10.0.0.1:8222, executor: { host: h1 } }
  - { name: B, client: 10.0.0.2:4222, route: 10.0.0.2:6222, monitor: 10.0.0.2:8222, executor: { host: h2 } }
  - { name: C, client: 10.0.0.3:4222, route: 10.0.0.3:6222, monitor: 10.0.0.3:8222, executor: { host: h3 } }
temp_node:                             # a separate process on h1, without a unit
  name: temp
  copy_from: A
  client: 10.0.0.1:4322
  route: 10.0.0.1:6322
  executor: { host: h1 }
policy:
  drain: { duration: 2m, grace: 10s }
