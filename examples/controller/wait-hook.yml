# Values for the official NATS chart that make Helm wait for the controller's rollout, and fail if the rollout does.
# Set the three marked values, then run:
#
#   helm upgrade nats nats/nats --version CHART_VERSION -f your-values.yaml -f values.yml -f wait-hook.yml --timeout 35m
#
# Helm does not merge lists. If you already use extraResources, append these items to your list.
extraResources:
- apiVersion: v1
  kind: ServiceAccount
  metadata:
    name: &name nats-wait                      # SET: a name that is unique in the namespace
- apiVersion: rbac.authorization.k8s.io/v1
  kind: Role
  metadata: { name: *name }
  rules:
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: [&statefulset nats]         # SET: the name of your StatefulSet
    verbs: [get]
- apiVersion: rbac.authorization.k8s.io/v1
  kind: RoleBinding
  metadata: { name: *name }
  roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: *name }
  subjects: [{ kind: ServiceAccount, name: *name }]
- apiVersion: batch/v1
  kind: Job
  metadata:
    name: *name
    labels: { natsctl/wait: *statefulset }
    annotations:
      # Not post-rollback: a rollback must work without the controller, and keep the failed Job's log.
      helm.sh/hook: post-install,post-upgrade
      helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
      helm.sh/hook-output-log-policy: hook-failed
  spec:
    backoffLimit: 0
    ttlSecondsAfterFinished: 86400
    podFailurePolicy:                          # evicting this Pod does not fail the release
      rules: [{ action: Ignore, onPodConditions: [{ type: DisruptionTarget, status: "True" }] }]
    template:
      spec:
        restartPolicy: Never
        serviceAccountName: *name
        enableServiceLinks: false
        securityContext: { runAsNonRoot: true, runAsUser: 1000, seccompProfile: { type: RuntimeDefault } }
        containers:
        - name: wait
          image: REGISTRY/natsctl:0.1.0        # SET: the controller's image
          args: [wait, --statefulset, *statefulset, --deadline, 30m]
          env: [{ name: HOME, value: /dev/shm }, { name: TMPDIR, value: /dev/shm }, { name: XDG_RUNTIME_DIR, value: /dev/shm }]
          resources: { requests: { cpu: 10m, memory: 32Mi }, limits: { memory: 256Mi } }
          securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
