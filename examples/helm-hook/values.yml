# Values for the release "nats" of the official chart. Helm changes the template, and natsctl replaces the Pods:
#
#   helm upgrade nats nats/nats -f your-values.yaml -f values.yml --timeout 30m

# Kubernetes no longer replaces Pods by itself. With Helm 4, an existing release needs this once beforehand:
#
#   kubectl patch statefulset nats -p '{"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}'
statefulSet:
  merge:
    spec:
      updateStrategy: { type: OnDelete }

extraResources:
- apiVersion: batch/v1
  kind: Job
  metadata:
    name: natsctl-restart
    annotations:
      helm.sh/hook: post-upgrade,post-rollback
      helm.sh/hook-delete-policy: before-hook-creation   # its log stays until the next upgrade
  spec:
    backoffLimit: 3                                      # the next Pod finishes the run of an evicted or killed one
    podFailurePolicy:                                    # a refusal or a failure needs an operator
      rules: [{ action: FailJob, onExitCodes: { operator: In, values: [1, 2, 3, 5, 6, 7] } }]
    template:
      spec:
        serviceAccountName: natsctl
        restartPolicy: Never
        terminationGracePeriodSeconds: 300               # after SIGTERM, natsctl completes the current Pod
        securityContext: { runAsNonRoot: true, runAsUser: 1000, seccompProfile: { type: RuntimeDefault } }
        containers:
        - name: natsctl
          image: REGISTRY/natsctl:0.1.0                  # the image of `make image`, in your registry; it has kubectl
          args: [restart, --statefulset, nats, --yes, --take-over]
          env:
          - { name: XDG_STATE_HOME, value: /state }
          - { name: NATSCTL_ACCEPT, value: config-edited }   # the risks that you accept, separated by commas
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          volumeMounts: [{ name: state, mountPath: /state }]
        volumes:
        - { name: state, emptyDir: {} }

- apiVersion: v1
  kind: ServiceAccount
  metadata: { name: natsctl }

# ../statefulset/rbac.yml explains these rules.
- apiVersion: rbac.authorization.k8s.io/v1
  kind: Role
  metadata: { name: natsctl-restart }
  rules:
  - { apiGroups: [apps], resources: [statefulsets], resourceNames: [nats], verbs: [get, patch] }
  - { apiGroups: [""], resources: [pods], verbs: [get, list, create, delete] }
  - { apiGroups: [""], resources: [pods/log], verbs: [get] }
  - { apiGroups: [""], resources: [events], verbs: [create] }
  - { apiGroups: [""], resources: [configmaps], resourceNames: [nats-config], verbs: [get] }

- apiVersion: rbac.authorization.k8s.io/v1
  kind: RoleBinding
  metadata: { name: natsctl-restart }
  roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: natsctl-restart }
  subjects: [{ kind: ServiceAccount, name: natsctl }]
