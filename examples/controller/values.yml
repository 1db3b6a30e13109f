# Values for the official NATS chart that let `natsctl controller` manage Pod replacement:
#
#   helm upgrade nats nats/nats --version CHART_VERSION --reuse-values -f values.yml
reloader:
  enabled: false                                       # the controller reloads configs and certificates, after checking them
podTemplate:
  configChecksumAnnotation: true                       # config changes update the template, so they are checked and rolled out
statefulSet:
  merge:
    metadata:
      labels: { natsctl/controller: "true" }
      annotations: { natsctl/accept: config-edited }   # config changes from Git are intentional
    spec:
      updateStrategy: { type: OnDelete }               # stops Kubernetes from replacing Pods automatically
