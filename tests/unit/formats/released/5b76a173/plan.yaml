apiVersion: natsctl/v1
kind: ClusterPlan
cluster: shop
release:
  version: 2.14.5
  binary: bin/2.14.5/nats-server
  sha256: 11070b4557870934005b416403e84f6db05a99b6feddf35b7db6f9afcbd09f99
nodes:
  - name: n1
    client: 127.0.0.1:4221
    route: 127.0.0.1:6221
    monitor: 127.0.0.1:8221
    config: n1.conf
    executor:
      dir: state/n1
  - name: n2
    client: 127.0.0.1:4222
    route: 127.0.0.1:6222
    monitor: 127.0.0.1:8222
    config: n2.conf
    executor:
      dir: state/n2
  - name: n3
    client: 127.0.0.1:4223
    route: 127.0.0.1:6223
    monitor: 127.0.0.1:8223
    config: n3.conf
    executor:
      dir: state/n3
temp_node:
  name: temp
  client: 127.0.0.1:4321
  route: 127.0.0.1:6321
  monitor: 127.0.0.1:8321
  executor:
    dir: state/temp
  copy_from: n1
policy:
  gates:
    stable_for: 1s
  jetstream:
    keep_online: ["*"]
hooks:
  after_node: [test -e /srv/shop/ready]
