# Lets natsctl start its temporary node, in addition to ./rbac.yml. Without it, streams with one replica are offline for a while. The
# node's configuration is a Secret, and its name a Service. Both are called natsctl-STATEFULSET-temp. `create` cannot be restricted
# to a name. Bind this Role like the other.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: natsctl-temp-node }
rules:
- { apiGroups: [""], resources: [secrets, services], resourceNames: [natsctl-nats-temp], verbs: [get, update, delete] }
- { apiGroups: [""], resources: [secrets, services], verbs: [create] }
# Lame duck mode.
- { apiGroups: [""], resources: [pods/exec], verbs: [create] }
