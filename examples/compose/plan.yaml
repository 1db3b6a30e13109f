# The three containers in ./compose.yml. `natsctl discover --compose shop --to 2.15.4 --image nats:2.15.4` generates a similar
# plan. Run natsctl on the container host, with access to the engine's socket.
apiVersion: natsctl/v1
kind: ClusterPlan
cluster: shop
release:
  version: 2.15.4
  image: nats:2.15.4                   # by digest: nats@sha256:…
defaults:
  config: /etc/nats/nats.conf          # in the container
  executor: { type: docker }           # or podman
nodes:
  - { name: a, client: 127.0.0.1:4222, route: 172.20.0.11:6222, monitor: 127.0.0.1:8222, executor: { container: shop-nats-a-1 } }
  - { name: b, client: 127.0.0.1:4223, route: 172.20.0.12:6222, monitor: 127.0.0.1:8223, executor: { container: shop-nats-b-1 } }
  - { name: c, client: 127.0.0.1:4224, route: 172.20.0.13:6222, monitor: 127.0.0.1:8224, executor: { container: shop-nats-c-1 } }
policy:
  drain: { duration: 2m, grace: 10s }
