{{- if .Values.serviceAccount.create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "natsctl.serviceAccountName" . }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "natsctl.labels" . | nindent 4 }}
  annotations: {{ toJson .Values.serviceAccount.annotations }}
{{- end }}
