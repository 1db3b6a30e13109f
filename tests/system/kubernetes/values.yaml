# The values of the tests' release, for ./chart and for the official chart. Only local images exist.
config:
  cluster: { enabled: true }
  jetstream: { enabled: true }
container:
  image: { repository: localhost/nats }
reloader: { enabled: false }
natsBox: { enabled: false }
