# Three hosts behind ssh, each with nats-server as a systemd unit. `natsctl discover --ssh h1,h2,h3 --sudo` writes such a plan.
# natsctl uses your ssh configuration, agent and jump hosts; ./sudoers has the required rule.
apiVersion: natsctl/v1
kind: ClusterPlan
cluster: orders
release:
  version: 2.10.27                     # from apt, or else downloaded to this host and copied
defaults:
  config: /etc/nats-server.conf        # on the host
  executor:
    type: ssh
    sudo: true
    service: nats-server               # the unit; its program becomes the new release
    dir: /var/lib/natsctl/{node}       # natsctl creates it, and keeps the old binary there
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
