image:
  # Preset in released charts. If you install from a clone, run `make image`, push the image to your registry, and set this value.
  repository: ""
  # Defaults to the chart's appVersion.
  tag: ""
  # Pins the image, for example sha256:4f5c... Takes precedence over the tag.
  digest: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

nameOverride: ""
fullnameOverride: ""

# All replicas serve the webhook. The elected leader runs rollouts and drains.
replicaCount: 2

# Additional arguments for `natsctl controller` and its runs, for example [--log-level, debug].
extraArgs: []

serviceAccount:
  # Set to false to use an existing ServiceAccount.
  create: true
  # Defaults to the release's full name.
  name: ""
  annotations: {}

rbac:
  # Set to false if you grant the permissions in templates/rbac.yaml yourself.
  create: true

# Limits the Role's write access to these StatefulSets and their temporary nodes' Secrets and Services. An empty list allows all.
statefulSets: []

webhook:
  # Prepares Pods for eviction, rejects scale-downs that would remove streams, and lets server-side apply set OnDelete.
  # Installing it requires cluster-wide permissions.
  enabled: true
  # The API server must be able to reach this port of the Pods. A private GKE cluster allows only 443 and 10250 by default.
  port: 8443
  # After this timeout, an eviction is allowed unless it would erase messages. Keep it below your provider's drain timeout.
  evictionTimeout: 10m
  # By default, Helm generates a certificate on first install. Argo CD needs deterministic rendering, so use one of these options.
  # Let cert-manager issue the certificate:
  certManager: false
  # Or specify a TLS Secret for FULLNAME.NAMESPACE.svc, and its CA certificate in PEM format:
  existingSecret: ""
  caBundle: ""

# The webhook already delays eviction of the last controller replica for up to evictionTimeout. A PodDisruptionBudget has no timeout, so it
# blocks draining a single-node cluster.
podDisruptionBudget:
  enabled: false

serviceMonitor:
  enabled: false
  labels: {}

# Restricts ingress to the controller. Both lists contain NetworkPolicyPeers. An empty list allows all sources.
networkPolicy:
  enabled: false
  # The API server's addresses, for example [{ ipBlock: { cidr: 10.0.0.0/28 } }].
  webhookFrom: []
  metricsFrom: []

# Environment variables for the controller and its runs, such as NATSCTL_NOTIFY or NATS_SYSTEM_CREDS, and volumes for the files they refer to.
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
# Overrides the default affinity, which prefers to schedule the replicas on different nodes.
affinity: {}
topologySpreadConstraints: []
priorityClassName: ""
