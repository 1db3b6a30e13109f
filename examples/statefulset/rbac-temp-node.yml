# Required in addition to ./rbac.yml if the temporary node C is a Pod (temp_node: { executor: { type: kubernetes } }). Its
# configuration with the users is a Secret, its name a Service; both are called natsctl-NAME. `create` cannot be restricted
# to a name. Bind this Role like the other.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: natsctl-temp-node }
rules:
- { apiGroups: [""], resources: [secrets, services], resourceNames: [natsctl-c], verbs: [get, update, delete] }
- { apiGroups: [""], resources: [secrets, services], verbs: [create] }
# Lame duck mode.
- { apiGroups: [""], resources: [pods/exec], verbs: [create] }
