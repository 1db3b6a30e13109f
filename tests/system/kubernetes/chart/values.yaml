config:
  cluster: { noAdvertise: true, replicas: 3 }
  jetstream: { enabled: false }
  nats: { tls: { enabled: false, secretName: "" } }
  merge: {}
container:
  image: { repository: nats, tag: "", fullImageName: "" }
  env: {}
  merge: {}
statefulSet:
  merge: {}
