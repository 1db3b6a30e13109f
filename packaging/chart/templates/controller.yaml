{{- $name := .Release.Name }}
{{- $labels := dict "app.kubernetes.io/name" "natsctl" "app.kubernetes.io/instance" $name }}
{{- $annotations := merge (dict "cluster-autoscaler.kubernetes.io/safe-to-evict" "true") .Values.podAnnotations }}
{{- $volumes := .Values.volumes }}
{{- $mounts := .Values.volumeMounts }}
{{- $args := list "controller" "--listen" "$(POD_IP)" }}
{{- if .Values.webhook.enabled }}
{{- /* The certificate signs itself, and only this webhook trusts it. An upgrade of the release keeps it. */}}
{{- $host := printf "%s.%s.svc" $name .Release.Namespace }}
{{- $tls := (lookup "v1" "Secret" .Release.Namespace (print $name "-webhook")).data }}
{{- if not $tls }}
{{- $new := genSelfSignedCert "natsctl" nil (list $host) 36500 }}
{{- $tls = dict "tls.crt" (b64enc $new.Cert) "tls.key" (b64enc $new.Key) }}
{{- end }}
{{- $_ := set $annotations "checksum/certificate" (sha256sum (get $tls "tls.crt")) }}
{{- $volumes = append $volumes (dict "name" "webhook" "secret" (dict "secretName" (print $name "-webhook"))) }}
{{- $mounts = append $mounts (dict "name" "webhook" "mountPath" "/webhook" "readOnly" true) }}
{{- $args = concat $args (list "--webhook-cert" "/webhook/tls.crt" "--webhook-key" "/webhook/tls.key" "--eviction-timeout" .Values.webhook.evictionTimeout) }}
apiVersion: v1
kind: Secret
metadata: { name: {{ $name }}-webhook, namespace: {{ .Release.Namespace }}, labels: {{ toJson $labels }} }
type: kubernetes.io/tls
data: {{ toJson $tls }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: { name: {{ $name }}.{{ .Release.Namespace }}, labels: {{ toJson $labels }} }
webhooks:
- name: controller.natsctl.internal
  admissionReviewVersions: [v1]
  failurePolicy: Ignore            # a drain never depends on the controller
  sideEffects: NoneOnDryRun
  timeoutSeconds: 5
  clientConfig:
    service: { name: {{ $name }}, namespace: {{ .Release.Namespace }}, port: 443 }
    caBundle: {{ get $tls "tls.crt" }}
  namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: {{ .Release.Namespace }} } }
  rules:
  - { operations: [CREATE], apiGroups: [""], apiVersions: [v1], resources: [pods/eviction] }
  - { operations: [UPDATE], apiGroups: [apps], apiVersions: [v1], resources: [statefulsets, statefulsets/scale] }
{{- end }}
---
apiVersion: v1
kind: Service
metadata: { name: {{ $name }}, namespace: {{ .Release.Namespace }}, labels: {{ toJson $labels }} }
spec:
  selector: {{ toJson $labels }}
  ports:
  - { name: metrics, port: 8080 }
  {{- if .Values.webhook.enabled }}
  - { name: webhook, port: 443, targetPort: 8443 }
  {{- end }}
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: {{ $name }}, namespace: {{ .Release.Namespace }}, labels: {{ toJson $labels }} }
spec:
  replicas: 1
  strategy: { type: Recreate }
  selector: { matchLabels: {{ toJson $labels }} }
  template:
    metadata:
      labels: {{ merge (dict) $labels .Values.podLabels | toJson }}
      annotations: {{ toJson $annotations }}
    spec:
      hostname: natsctl-controller   # each Pod takes over the lease and the run of its predecessor at once
      serviceAccountName: {{ $name }}
      enableServiceLinks: false
      terminationGracePeriodSeconds: 10
      securityContext: {{ toJson .Values.podSecurityContext }}
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      volumes: {{ toJson $volumes }}
      containers:
      - name: natsctl
        image: {{ required "Set image to natsctl's image in your registry, such as registry.example.com/natsctl:0.1.0." .Values.image }}
        args: {{ toJson $args }}
        env:
        - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
        # The container's own files suffice. An emptyDir would make `kubectl drain` refuse the node.
        - { name: XDG_STATE_HOME, value: /tmp }
        {{- range .Values.env }}
        - {{ toJson . }}
        {{- end }}
        ports: [{ name: metrics, containerPort: 8080 }]
        readinessProbe: { httpGet: { path: /metrics, port: metrics }, periodSeconds: 5 }
        resources: {{ toJson .Values.resources }}
        securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
        volumeMounts: {{ toJson $mounts }}
