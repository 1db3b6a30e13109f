apiVersion: apps/v1
kind: StatefulSet
metadata: { name: nats, labels: { helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }} } }
spec:
  serviceName: nats-headless
  replicas: 3
  podManagementPolicy: Parallel
  selector: { matchLabels: { app.kubernetes.io/name: nats } }
  template:
    metadata: { labels: { app.kubernetes.io/name: nats } }
    spec:
      terminationGracePeriodSeconds: 2
      containers:
      - name: nats
        image: {{ .Values.image.registry }}/{{ .Values.image.repository }}:{{ .Values.image.tag }}
        command: [nats-server]
        args: [-c, /etc/nats-server.conf]
        env: [{ name: NATS_SERVER_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }]
        ports: [{ name: client, containerPort: 4222 }, { name: cluster, containerPort: 6222 }, { name: monitoring, containerPort: 8222 }]
        readinessProbe: { httpGet: { path: /, port: monitoring }, initialDelaySeconds: 15, periodSeconds: 2 }
        resources: { requests: { cpu: 100m, memory: 128Mi }, limits: { cpu: 500m, memory: 1Gi } }
        securityContext: { runAsUser: 1001, readOnlyRootFilesystem: true }
        volumeMounts: [{ name: config, mountPath: /etc/nats-server.conf, subPath: nats-server.conf }]
      volumes: [{ name: config, secret: { secretName: nats } }]
---
apiVersion: v1
kind: Secret
metadata: { name: nats }
stringData:
  nats-server.conf: |
    server_name: $NATS_SERVER_NAME
    listen: 0.0.0.0:4222
    http: 0.0.0.0:8222
    cluster {
      name: nats
      listen: 0.0.0.0:6222
      routes: ["nats://nats-0.nats-headless:6222", "nats://nats-1.nats-headless:6222", "nats://nats-2.nats-headless:6222"]
    }
---
apiVersion: v1
kind: Service
metadata: { name: nats-headless }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: nats }
  ports: [{ name: client, port: 4222 }, { name: cluster, port: 6222 }]
---
apiVersion: v1
kind: Service
metadata: { name: nats }
spec: { selector: { app.kubernetes.io/name: nats }, ports: [{ name: client, port: 4222 }] }
