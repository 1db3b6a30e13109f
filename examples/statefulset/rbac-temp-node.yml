# Lets natsctl start a temporary node. Bind this Role in addition to ./rbac.yml. Without it, R1 streams go offline during the upgrade.
# The temporary node needs a Secret for its config and a Service for its DNS name, both named natsctl-STATEFULSET-temp.
# Kubernetes cannot restrict `create` by resource name.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: natsctl-temp-node }
rules:
- { apiGroups: [""], resources: [secrets, services], resourceNames: [natsctl-nats-temp], verbs: [get, update, delete] }
- { apiGroups: [""], resources: [secrets, services], verbs: [create] }
# Trigger lame duck mode.
- { apiGroups: [""], resources: [pods/exec], verbs: [create] }
