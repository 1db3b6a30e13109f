{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
{{ include "natsctl.metadata" . }}
spec:
  podSelector: { matchLabels: {{ include "natsctl.selectorLabels" . | fromYaml | toJson }} }
  policyTypes: [Ingress]
  ingress:
  - { ports: [{ port: {{ include "natsctl.webhookPort" . }} }], from: {{ toJson .Values.networkPolicy.webhookFrom }} }
  - { ports: [{ port: 8080 }], from: {{ toJson .Values.networkPolicy.metricsFrom }} }
{{- end }}
