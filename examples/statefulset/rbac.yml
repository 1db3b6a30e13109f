# The permissions that natsctl needs in the StatefulSet's namespace, for a release of the official chart named "nats". Verbs that
# resourceNames cannot restrict (list, create) apply to the whole namespace. To bind the Role to a user:
#   kubectl create rolebinding natsctl-upgrade --role natsctl-upgrade --user NAME
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: natsctl-upgrade }
rules:
# Update the image, the update strategy, and the annotations that store the lease and the run record.
- { apiGroups: [apps], resources: [statefulsets], resourceNames: [nats], verbs: [get, patch] }
# Delete NATS Pods, and create short-lived trial Pods that validate the image.
- { apiGroups: [""], resources: [pods], verbs: [get, list, create, delete] }
- { apiGroups: [""], resources: [pods/log], verbs: [get] }
# Connect to the servers. Not needed if natsctl can reach the Pods directly. Behind a gateway that passes only WebSockets, add `get`.
- { apiGroups: [""], resources: [pods/portforward], verbs: [create] }
# Optional: record Events, which appear in `kubectl describe statefulset`.
- { apiGroups: [""], resources: [events], verbs: [create] }
# Read by `natsctl check`.
- { apiGroups: [""], resources: [configmaps], resourceNames: [nats-config], verbs: [get] }
# If the servers read config files or environment variables from Secrets, uncomment this rule and list the Secrets.
# - { apiGroups: [""], resources: [secrets], resourceNames: [nats-users], verbs: [get] }
# If the Pods have no preStop hook that triggers lame duck mode, uncomment this rule so that natsctl can signal the server.
# - { apiGroups: [""], resources: [pods/exec], verbs: [create] }
