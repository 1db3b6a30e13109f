config:
  cluster: { noAdvertise: true, replicas: 3 }
  jetstream: { enabled: false }
  merge: {}
container:
  image: { repository: nats, tag: "", fullImageName: "" }
  env: {}
  merge: {}
statefulSet:
  merge: {}
