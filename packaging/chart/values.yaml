image:
  # A released chart names the image of its release. From a clone, push the result of `make image` to your registry.
  repository: ""
  # Defaults to the appVersion of the chart.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

nameOverride: ""
fullnameOverride: ""

# All replicas serve the webhook. One of them is elected to run rollouts and drains.
replicaCount: 2

# Restricts the Role to changing these StatefulSets, and the Secrets and Services of their temporary nodes. Empty: any.
statefulSets: []

webhook:
  # Prepares evictions, and refuses a scale-down that would remove streams. Installing it needs cluster-wide rights.
  enabled: true
  # After this time, an eviction is admitted whatever the state of the cluster. Keep it below your provider's drain timeout.
  evictionTimeout: 10m
  # By default, Helm generates a certificate once. For Argo CD, use one of these two, with which rendering is deterministic.
  # Let cert-manager issue the certificate:
  certManager: false
  # Or name a TLS Secret for FULLNAME.NAMESPACE.svc, and give its CA as PEM:
  existingSecret: ""
  caBundle: ""

# The webhook already delays the eviction of the last replica, but only up to evictionTimeout. A budget has no time limit, and
# blocks the drain of a single-node cluster.
podDisruptionBudget:
  enabled: false

serviceMonitor:
  enabled: false
  labels: {}

# Restricts ingress. The lists have NetworkPolicyPeers, and an empty one allows every source.
networkPolicy:
  enabled: false
  # The addresses of the API server, such as [{ ipBlock: { cidr: 10.0.0.0/28 } }].
  webhookFrom: []
  metricsFrom: []

# Variables of the controller and its runs, such as NATSCTL_NOTIFY or NATS_SYSTEM_CREDS, and the files that they name.
env: []
volumes: []
volumeMounts: []

# With a smaller CPU request, the webhook can time out on a busy node.
resources:
  requests: { cpu: 200m, memory: 64Mi }
  limits: { memory: 1Gi }
podLabels: {}
podAnnotations: {}
podSecurityContext: { runAsNonRoot: true, runAsUser: 1000, seccompProfile: { type: RuntimeDefault } }
securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }

nodeSelector: {}
tolerations: []
# Replaces the default, with which the replicas prefer different nodes.
affinity: {}
topologySpreadConstraints: []
priorityClassName: ""
