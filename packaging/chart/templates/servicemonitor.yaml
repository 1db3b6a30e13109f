{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
{{ include "natsctl.metadata" . }}
    {{- with .Values.serviceMonitor.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  selector: { matchLabels: {{ include "natsctl.selectorLabels" . | fromYaml | toJson }} }
  endpoints: [{ port: metrics }]
{{- end }}
