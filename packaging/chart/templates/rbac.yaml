{{- if .Values.rbac.create }}
# Anyone who can create Pods can use every Secret and ServiceAccount in the namespace, so this Role is equivalent to namespace admin.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
{{ include "natsctl.metadata" . }}
rules:
# The controller writes only annotations: its state, the lease and the run record.
- { apiGroups: [apps], resources: [statefulsets], verbs: [get, list, watch] }
- { apiGroups: [apps], resources: [statefulsets], verbs: [patch]{{ with .Values.statefulSets }}, resourceNames: {{ toJson . }}{{ end }} }
- { apiGroups: [apps], resources: [controllerrevisions], verbs: [get] }
- { apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create] }
- { apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [{{ include "natsctl.fullname" . }}], verbs: [get, update] }
- { apiGroups: [""], resources: [events], verbs: [create] }
# Delete NATS Pods, update the metadata of Pods that reload their config, and create trial Pods and the temporary node.
- { apiGroups: [""], resources: [pods], verbs: [get, list, create, patch, delete] }
- { apiGroups: [""], resources: [pods/log], verbs: [get] }
# Signal servers, read their mounted files, and connect to the temporary node before its DNS name resolves.
- { apiGroups: [""], resources: [pods/exec, pods/portforward], verbs: [create] }
# Read the servers' configs, and write the temporary node's config.
- { apiGroups: [""], resources: [configmaps], verbs: [get] }
- { apiGroups: [""], resources: [secrets, services], verbs: [get, create] }
{{- $temporary := list }}
{{- range .Values.statefulSets }}{{ $temporary = append $temporary (printf "natsctl-%s-temp" .) }}{{ end }}
- { apiGroups: [""], resources: [secrets], verbs: [update, delete]{{ with $temporary }}, resourceNames: {{ toJson . }}{{ end }} }
- { apiGroups: [""], resources: [services], verbs: [delete]{{ with $temporary }}, resourceNames: {{ toJson . }}{{ end }} }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
{{ include "natsctl.metadata" . }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ include "natsctl.fullname" . }} }
subjects: [{ kind: ServiceAccount, name: {{ include "natsctl.serviceAccountName" . }}, namespace: {{ quote .Release.Namespace }} }]
{{- if .Values.webhook.enabled }}
---
# A cordon or a taint shows that an eviction is part of a real drain.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
{{ include "natsctl.clusterMetadata" . }}
rules: [{ apiGroups: [""], resources: [nodes], verbs: [get] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
{{ include "natsctl.clusterMetadata" . }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ include "natsctl.fullname" . }}.{{ .Release.Namespace }} }
subjects: [{ kind: ServiceAccount, name: {{ include "natsctl.serviceAccountName" . }}, namespace: {{ quote .Release.Namespace }} }]
{{- end }}
{{- end }}
