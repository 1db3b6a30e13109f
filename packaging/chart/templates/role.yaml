apiVersion: v1
kind: ServiceAccount
metadata: { name: {{ .Release.Name }}, namespace: {{ .Release.Namespace }} }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: {{ .Release.Name }}, namespace: {{ .Release.Namespace }} }
rules:
# The controller writes only annotations: its state, and the lease and the record of a run.
- { apiGroups: [apps], resources: [statefulsets], verbs: [get, list, patch] }
- { apiGroups: [""], resources: [events], verbs: [create] }
# It deletes members, and creates trial Pods and the temporary node.
- { apiGroups: [""], resources: [pods], verbs: [get, list, create, delete] }
- { apiGroups: [""], resources: [pods/log], verbs: [get] }
# It signals servers, and reaches the temporary node before DNS knows its name.
- { apiGroups: [""], resources: [pods/exec, pods/portforward], verbs: [create] }
# It reads the configs of the members, and writes that of the temporary node. Whoever may create Pods can read all Secrets anyway.
- { apiGroups: [""], resources: [configmaps], verbs: [get] }
- { apiGroups: [""], resources: [secrets], verbs: [get, create, update, delete] }
- { apiGroups: [""], resources: [services], verbs: [get, create, delete] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: {{ .Release.Name }}, namespace: {{ .Release.Namespace }} }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ .Release.Name }} }
subjects: [{ kind: ServiceAccount, name: {{ .Release.Name }}, namespace: {{ .Release.Namespace }} }]
