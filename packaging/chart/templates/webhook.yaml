{{- if .Values.webhook.enabled }}
{{- $name := include "natsctl.fullname" . }}
{{- $host := printf "%s.%s.svc" $name .Release.Namespace }}
{{- $ca := "" }}
{{- if .Values.webhook.existingSecret }}
{{- $ca = required "webhook.existingSecret needs webhook.caBundle." .Values.webhook.caBundle | b64enc }}
{{- else if .Values.webhook.certManager }}
apiVersion: cert-manager.io/v1
kind: Issuer
{{ include "natsctl.metadata" . }}
spec: { selfSigned: {} }
---
apiVersion: cert-manager.io/v1
kind: Certificate
{{ include "natsctl.metadata" . }}
spec: { secretName: {{ $name }}, commonName: natsctl, dnsNames: [{{ $host }}], duration: 87600h0m0s, issuerRef: { name: {{ $name }} } }
{{- else }}
{{- /* Only this webhook trusts the certificate. It is preserved across Helm upgrades. */}}
{{- $tls := (lookup "v1" "Secret" .Release.Namespace $name).data }}
{{- if not $tls }}
{{- $new := genSelfSignedCert "natsctl" nil (list $host) 36500 }}
{{- $tls = dict "tls.crt" (b64enc $new.Cert) "tls.key" (b64enc $new.Key) }}
{{- end }}
{{- $ca = get $tls "tls.crt" }}
apiVersion: v1
kind: Secret
{{ include "natsctl.metadata" . }}
type: kubernetes.io/tls
data: {{ toJson $tls }}
{{- end }}
{{- range $kind := list "Validating" "Mutating" }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: {{ $kind }}WebhookConfiguration
{{ include "natsctl.clusterMetadata" $ }}
  {{- if not $ca }}
  annotations: { cert-manager.io/inject-ca-from: {{ $.Release.Namespace }}/{{ $name }} }
  {{- end }}
webhooks:
- name: controller.natsctl.internal
  admissionReviewVersions: [v1]
  failurePolicy: Ignore            # a drain never depends on the controller
  sideEffects: NoneOnDryRun
  timeoutSeconds: 10
  clientConfig:
    service: { name: {{ $name }}, namespace: {{ quote $.Release.Namespace }}, port: 443 }
    {{- with $ca }}
    caBundle: {{ . }}
    {{- end }}
  namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: {{ quote $.Release.Namespace }} } }
  {{- $hasConditions := semverCompare ">=1.28.0-0" $.Capabilities.KubeVersion.Version }}
  {{- if eq $kind "Validating" }}
  rules:
  - { operations: [CREATE], apiGroups: [""], apiVersions: [v1], resources: [pods/eviction] }
  - { operations: [UPDATE], apiGroups: [apps], apiVersions: [v1], resources: [statefulsets, statefulsets/scale] }
  {{- if $hasConditions }}
  matchConditions:
  - name: eviction-or-scale
    expression: request.kind.kind != 'StatefulSet' || object.spec.replicas < oldObject.spec.replicas
  {{- end }}
  {{- else }}
  # Removes the default rollingUpdate field, which keeps server-side apply from setting OnDelete.
  objectSelector: { matchLabels: { natsctl/controller: "true" } }
  rules:
  - { operations: [UPDATE], apiGroups: [apps], apiVersions: [v1], resources: [statefulsets] }
  {{- if $hasConditions }}
  matchConditions:
  - name: switches-to-on-delete
    expression: object.spec.updateStrategy.type == 'OnDelete' && has(object.spec.updateStrategy.rollingUpdate)
  {{- end }}
  {{- end }}
{{- end }}
{{- end }}
