config:
  cluster: { noAdvertise: true }
  jetstream: { enabled: false }
  merge: {}
container:
  image: { repository: nats, tag: "", fullImageName: "" }
  env: {}
  merge: {}
statefulSet:
  merge: {}
extraResources: []
