{{- if .Values.podDisruptionBudget.enabled }}
apiVersion: policy/v1
kind: PodDisruptionBudget
{{ include "natsctl.metadata" . }}
spec:
  maxUnavailable: 1
  selector: { matchLabels: {{ include "natsctl.selectorLabels" . | fromYaml | toJson }} }
{{- end }}
