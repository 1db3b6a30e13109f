# Runs natsctl inside the cluster, where names and addresses of Pods are reachable. The journal is on a volume,
# so that a run can be resumed after this Pod was rescheduled.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: natsctl }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
---
apiVersion: v1
kind: Pod
metadata: { name: natsctl }
spec:
  serviceAccountName: natsctl          # ./rbac.yml
  restartPolicy: Always
  securityContext: { runAsNonRoot: true, fsGroup: 1000, seccompProfile: { type: RuntimeDefault } }
  containers:
  - name: natsctl
    image: REGISTRY/natsctl:0.1.0      # the image of `make image`, in your registry
    command: [sleep, infinity]
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
    workingDir: /state
    env: [{ name: XDG_STATE_HOME, value: /state }]
    volumeMounts: [{ name: state, mountPath: /state }]
  volumes:
  - { name: state, persistentVolumeClaim: { claimName: natsctl } }
