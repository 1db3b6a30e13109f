# All privileges of natsctl in the namespace of the StatefulSet, for release "nats" of the official chart. Verbs that
# resourceNames cannot restrict (list, create) are limited to the namespace. Give the Role to a user with:
#   kubectl create rolebinding natsctl --role natsctl --user NAME
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: natsctl }
rules:
# The template's image, the update strategy, and natsctl's annotations with the lease and the record of a run.
- { apiGroups: [apps], resources: [statefulsets], resourceNames: [nats], verbs: [get, patch] }
# Deletes Pods of nodes; creates short-lived Pods that validate images.
- { apiGroups: [""], resources: [pods], verbs: [get, list, create, delete] }
- { apiGroups: [""], resources: [pods/log], verbs: [get] }
# Connections to the servers, unless natsctl runs where it reaches the Pods directly.
- { apiGroups: [""], resources: [pods/portforward], verbs: [create] }
# Optional: the Events of a run, for `kubectl describe statefulset`.
- { apiGroups: [""], resources: [events], verbs: [create] }
# Read by `natsctl check`.
- { apiGroups: [""], resources: [configmaps], resourceNames: [nats-config], verbs: [get] }
# Only if configuration files or variables of the servers come from Secrets: list them here.
# - { apiGroups: [""], resources: [secrets], resourceNames: [nats-users], verbs: [get] }
# Only if the Pods have no preStop hook that starts lame duck mode: natsctl then signals the server itself.
# - { apiGroups: [""], resources: [pods/exec], verbs: [create] }
