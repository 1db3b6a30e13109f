# The official Helm chart, installed as release "nats" in the shop namespace. `natsctl discover --statefulset nats
# --namespace shop --to 2.15.4` generates a plan like this one.
apiVersion: natsctl/v1
kind: ClusterPlan
cluster: nats
release:
  version: 2.15.4
  image: nats:2.15.4-alpine            # by digest: nats@sha256:…
defaults:
  config: /etc/nats-config/nats.conf   # in the Pod
  pid_file: /var/run/nats/nats.pid
  client: '{node}.nats-headless.shop.svc.cluster.local:4222'
  route: '{node}.nats-headless.shop.svc.cluster.local:6222'
  monitor: '{node}.nats-headless.shop.svc.cluster.local:8222'
  executor: { type: kubernetes, namespace: shop }
nodes:
  - { name: nats-0 }                   # the server and Pod name; if they differ, add executor: { pod: NAME-0 }
  - { name: nats-1 }
  - { name: nats-2 }
policy:
  drain: { duration: 30s, grace: 10s } # as in the chart
