# The image of `make image`, in your registry: registry.example.com/natsctl:0.1.0
image: ""
imagePullSecrets: []

webhook:
  # Prepares evictions, and refuses a count of replicas that would remove streams. Installing it needs cluster-wide rights.
  enabled: true
  # Afterwards an eviction is admitted, whatever the state of the cluster. Keep it below the time that your provider allows for a drain.
  evictionTimeout: 10m

# Variables of the controller and its runs, such as NATSCTL_NOTIFY or NATS_SYSTEM_CREDS, and the files that they name.
env: []
volumes: []
volumeMounts: []

resources:
  requests: { cpu: 10m, memory: 64Mi }
  limits: { memory: 1Gi }
podLabels: {}
podAnnotations: {}
podSecurityContext: { runAsNonRoot: true, runAsUser: 1000, seccompProfile: { type: RuntimeDefault } }
nodeSelector: {}
tolerations: []
