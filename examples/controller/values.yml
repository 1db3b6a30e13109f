# Values for the official chart, with which `natsctl controller` replaces its Pods:
#
#   helm upgrade nats nats/nats -f your-values.yaml -f values.yml
podTemplate:
  configChecksumAnnotation: true                       # a changed config changes the template, and so is checked and rolled out
statefulSet:
  merge:
    metadata:
      labels: { natsctl/controller: "true" }
      annotations: { natsctl/accept: config-edited }   # a config in Git is meant as it is
    spec:
      updateStrategy: { type: OnDelete }               # Kubernetes no longer replaces Pods by itself
