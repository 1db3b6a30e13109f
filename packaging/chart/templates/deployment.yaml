apiVersion: apps/v1
kind: Deployment
{{ include "natsctl.metadata" . }}
spec:
  replicas: {{ .Values.replicaCount }}
  selector: { matchLabels: {{ include "natsctl.selectorLabels" . | fromYaml | toJson }} }
  template:
    metadata:
      labels:
        {{- merge (include "natsctl.labels" . | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
        natsctl/lease: {{ include "natsctl.fullname" . }}
      annotations: {{ toJson .Values.podAnnotations }}
    spec:
      hostname: natsctl-controller   # lets a new leader take over the previous leader's run immediately
      serviceAccountName: {{ include "natsctl.serviceAccountName" . }}
      enableServiceLinks: false
      terminationGracePeriodSeconds: 10
      securityContext: {{ toJson .Values.podSecurityContext }}
      {{- range list "imagePullSecrets" "nodeSelector" "tolerations" "affinity" "topologySpreadConstraints" "priorityClassName" }}
      {{- if get $.Values . }}
      {{ . }}: {{ get $.Values . | toJson }}
      {{- end }}
      {{- end }}
      {{- if not .Values.affinity }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - weight: 100
            podAffinityTerm:
              topologyKey: kubernetes.io/hostname
              labelSelector: { matchLabels: {{ include "natsctl.selectorLabels" . | fromYaml | toJson }} }
      {{- end }}
      volumes:
      {{- if .Values.webhook.enabled }}
      - { name: webhook, secret: { secretName: {{ .Values.webhook.existingSecret | default (include "natsctl.fullname" .) }} } }
      {{- end }}
      {{- range .Values.volumes }}
      - {{ toJson . }}
      {{- end }}
      containers:
      - name: natsctl
        image: {{ required "Set image.repository, such as registry.example.com/natsctl." .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
          {{- with .Values.image.digest }}@{{ . }}{{ end }}
        imagePullPolicy: {{ .Values.image.pullPolicy }}
        args: [controller, --listen, $(POD_IP), --leader-elect, {{ include "natsctl.fullname" . }}
          {{- if .Values.webhook.enabled }},
          --webhook-cert, /webhook/tls.crt, --webhook-key, /webhook/tls.key, --eviction-timeout, {{ .Values.webhook.evictionTimeout }},
          --webhook-port, {{ include "natsctl.webhookPort" . | quote }}
          {{- end }}
          {{- range .Values.extraArgs }}, {{ quote . }}{{ end }}]
        env:
        - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
        - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
        # Every container can write to /dev/shm. An emptyDir would make `kubectl drain` refuse the node.
        - { name: HOME, value: /dev/shm }
        - { name: TMPDIR, value: /dev/shm }
        - { name: XDG_RUNTIME_DIR, value: /dev/shm }
        {{- range .Values.env }}
        - {{ toJson . }}
        {{- end }}
        ports: [{ name: metrics, containerPort: 8080 }, { name: webhook, containerPort: {{ include "natsctl.webhookPort" . }} }]
        readinessProbe: { httpGet: { path: /healthz, port: metrics }, periodSeconds: 5, timeoutSeconds: 5 }
        livenessProbe: { httpGet: { path: /healthz, port: metrics }, periodSeconds: 30, timeoutSeconds: 5 }
        resources: {{ toJson .Values.resources }}
        securityContext: {{ toJson .Values.securityContext }}
        volumeMounts:
        {{- if .Values.webhook.enabled }}
        - { name: webhook, mountPath: /webhook, readOnly: true }
        {{- end }}
        {{- range .Values.volumeMounts }}
        - {{ toJson . }}
        {{- end }}
