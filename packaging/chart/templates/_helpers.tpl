{{- define "natsctl.name" -}}
{{ .Values.nameOverride | default .Chart.Name }}
{{- end }}

{{- /* Truncated to leave room for Pod and Secret name suffixes. */}}
{{- define "natsctl.fullname" -}}
{{- $name := include "natsctl.name" . -}}
{{ .Values.fullnameOverride | default (contains $name .Release.Name | ternary .Release.Name (print .Release.Name "-" $name)) | trunc 46 | trimSuffix "-" }}
{{- end }}

{{- /* Never falls back to the default ServiceAccount, which would give other Pods the controller's Role. */}}
{{- define "natsctl.serviceAccountName" -}}
{{ .Values.serviceAccount.name | default (include "natsctl.fullname" .) }}
{{- end }}

{{- define "natsctl.selectorLabels" -}}
app.kubernetes.io/name: {{ include "natsctl.name" . }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "natsctl.labels" -}}
{{ include "natsctl.selectorLabels" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ print .Chart.Name "-" .Chart.Version | replace "+" "_" }}
{{- end }}

{{- define "natsctl.metadata" -}}
metadata:
  name: {{ include "natsctl.fullname" . }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "natsctl.labels" . | nindent 4 }}
{{- end }}

{{- define "natsctl.clusterMetadata" -}}
metadata:
  name: {{ include "natsctl.fullname" . }}.{{ .Release.Namespace }}
  labels: {{- include "natsctl.labels" . | nindent 4 }}
{{- end }}

{{- /* `helm upgrade --reuse-values` may leave the value unset. */}}
{{- define "natsctl.webhookPort" }}{{ .Values.webhook.port | default 8443 | int }}{{ end }}
