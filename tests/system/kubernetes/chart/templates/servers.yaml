{{- define "config" }}
server_name: $SERVER_NAME
port: 4222
http_port: 8222
pid_file: /var/run/nats/nats.pid
lame_duck_duration: 30s
lame_duck_grace_period: 10s
{{- if .Values.config.jetstream.enabled }}
jetstream: { store_dir: /data, max_memory_store: 0, max_file_store: 1000000000 }
{{- end }}
{{- if .Values.config.nats.tls.enabled }}
tls: { cert_file: /etc/nats-certs/nats/tls.crt, key_file: /etc/nats-certs/nats/tls.key }
{{- end }}
cluster:
  name: nats
  port: 6222
  no_advertise: {{ .Values.config.cluster.noAdvertise }}
  routes:
  {{- range until (int .Values.config.cluster.replicas) }}
  - nats://nats-{{ . }}.nats-headless:6222
  {{- end }}
{{- end }}

{{- define "server" }}
name: nats
{{- with .Values.container.image }}
image: {{ .fullImageName | default (print .repository ":" .tag) }}
{{- end }}
args: [--config, /etc/nats-config/nats.conf]
env:
- { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
- { name: SERVER_NAME, value: $(POD_NAME) }
{{- range $name, $value := .Values.container.env }}
- { name: {{ $name }}, value: {{ quote $value }} }
{{- end }}
ports: [{ name: nats, containerPort: 4222 }, { name: cluster, containerPort: 6222 }, { name: monitor, containerPort: 8222 }]
lifecycle: { preStop: { exec: { command: [nats-server, -sl=ldm=/var/run/nats/nats.pid] } } }
startupProbe: { httpGet: { path: /healthz, port: monitor }, initialDelaySeconds: 10, timeoutSeconds: 5, failureThreshold: 90 }
readinessProbe: { httpGet: { path: "/healthz?js-server-only=true", port: monitor }, initialDelaySeconds: 10, timeoutSeconds: 5 }
livenessProbe: { httpGet: { path: "/healthz?js-enabled-only=true", port: monitor }, periodSeconds: 30, timeoutSeconds: 5 }
volumeMounts:
- { name: config, mountPath: /etc/nats-config }
- { name: pid, mountPath: /var/run/nats }
- { name: nats-js, mountPath: /data }
{{- if .Values.config.nats.tls.enabled }}
- { name: nats-tls, mountPath: /etc/nats-certs/nats }
{{- end }}
{{- end }}

{{- define "statefulset" }}
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: nats, labels: { helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }} } }
spec:
  serviceName: nats-headless
  replicas: {{ .Values.config.cluster.replicas }}
  podManagementPolicy: Parallel
  selector: { matchLabels: { app.kubernetes.io/name: nats } }
  template:
    metadata:
      labels: { app.kubernetes.io/name: nats }
      {{- if (.Values.podTemplate).configChecksumAnnotation }}
      annotations: { checksum/config: {{ toJson .Values.config | sha256sum | quote }} }
      {{- end }}
    spec:
      terminationGracePeriodSeconds: 60
      shareProcessNamespace: true
      enableServiceLinks: false
      containers: [{{ mergeOverwrite (include "server" . | fromYaml) .Values.container.merge | toJson }}]
      volumes:
      - { name: config, configMap: { name: nats-config } }
      - { name: pid, emptyDir: {} }
      {{- if .Values.config.nats.tls.enabled }}
      - { name: nats-tls, secret: { secretName: {{ .Values.config.nats.tls.secretName }} } }
      {{- end }}
  volumeClaimTemplates:
  - { metadata: { name: nats-js }, spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } } }
{{- end }}
---
{{ mergeOverwrite (include "statefulset" . | fromYaml) .Values.statefulSet.merge | toYaml }}
---
apiVersion: v1
kind: ConfigMap
metadata: { name: nats-config }
data:
  nats.conf: |
    {{- mergeOverwrite (include "config" . | fromYaml) .Values.config.merge | toPrettyJson | replace "\"$SERVER_NAME\"" "$SERVER_NAME" | nindent 4 }}
---
apiVersion: v1
kind: Service
metadata: { name: nats-headless }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: nats }
  ports: [{ name: nats, port: 4222 }, { name: cluster, port: 6222 }, { name: monitor, port: 8222 }]
---
apiVersion: v1
kind: Service
metadata: { name: nats }
spec: { selector: { app.kubernetes.io/name: nats }, ports: [{ name: nats, port: 4222 }] }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: nats }
spec: { maxUnavailable: 1, selector: { matchLabels: { app.kubernetes.io/name: nats } } }
{{- range .Values.extraResources }}
---
{{ toYaml . }}
{{- end }}
