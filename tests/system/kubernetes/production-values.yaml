# In addition to values.yaml, for the official chart: TLS, accounts with passwords from a Secret, and Pod Security `restricted`.
tlsCA: { enabled: true, secretName: ca }
config:
  nats: { tls: { enabled: true, secretName: tls } }
  cluster: { tls: { enabled: true, secretName: tls } }
  jetstream: { memoryStore: { enabled: true, maxSize: 32Mi } }
  merge:
    system_account: SYS
    accounts:
      SYS: { users: [{ user: sys, password: << $SYS_PASSWORD >> }] }
      ORDERS: { jetstream: enabled, users: [{ user: orders, password: << $ORDERS_PASSWORD >> }] }
      BILLING: { jetstream: enabled, users: [{ user: billing, password: << $BILLING_PASSWORD >> }] }
container:
  env:
    SYS_PASSWORD: { valueFrom: { secretKeyRef: { name: passwords, key: sys } } }
    ORDERS_PASSWORD: { valueFrom: { secretKeyRef: { name: passwords, key: orders } } }
    BILLING_PASSWORD: { valueFrom: { secretKeyRef: { name: passwords, key: billing } } }
  merge:
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
podTemplate:
  merge:
    spec:
      securityContext: { runAsNonRoot: true, runAsUser: 1000, seccompProfile: { type: RuntimeDefault } }
