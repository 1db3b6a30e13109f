# Values for the official chart, with which `natsctl controller` replaces its Pods:
#
#   helm upgrade nats nats/nats -f your-values.yaml -f values.yml
statefulSet:
  merge:
    metadata:
      labels: { natsctl/controller: "true" }
      annotations: { natsctl/accept: config-edited }   # a config in Git is meant as it is
    spec:
      updateStrategy: { type: OnDelete }               # Kubernetes no longer replaces Pods by itself
