apiVersion: v1
kind: Service
{{ include "natsctl.metadata" . }}
spec:
  selector: {{ include "natsctl.selectorLabels" . | fromYaml | toJson }}
  ports:
  - { name: metrics, port: 8080 }
  {{- if .Values.webhook.enabled }}
  - { name: webhook, port: 443, targetPort: webhook }
  {{- end }}
