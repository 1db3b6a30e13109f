# Prometheus alert rules for `natsctl controller`. With the Prometheus Operator, use `groups` as the spec of a PrometheusRule.
# The rules expect the label `namespace` on the controller's targets. Both replicas export all metrics, so each rule merges them.
groups:
- name: natsctl-controller
  rules:
  - alert: NatsUnhealthy
    expr: max by (namespace, statefulset, state) (natsctl_controller_state{state=~"Unhealthy|Failed"}) == 1
    for: 5m
    labels: { severity: critical }
    annotations:
      summary: StatefulSet {{ $labels.statefulset }} is {{ $labels.state }}. `kubectl describe` shows what to do.

  - alert: NatsChangeRefused
    expr: max by (namespace, statefulset) (natsctl_controller_state{state="Refused"}) == 1
    for: 30m
    labels: { severity: warning }
    annotations:
      summary: Revert or accept the change to {{ $labels.statefulset }}. Any Pod that restarts will get it.

  - alert: NatsWaiting
    expr: max by (namespace, statefulset) (natsctl_controller_state{state="Waiting"}) == 1
    for: 30m
    labels: { severity: warning }
    annotations:
      summary: StatefulSet {{ $labels.statefulset }} has been Waiting for 30 minutes.

  - alert: NatsUnpreparedDisruption
    expr: sum by (namespace, statefulset) (increase(natsctl_controller_unprepared_disruptions_total[15m])) > 0
    labels: { severity: warning }
    annotations:
      summary: A Pod of {{ $labels.statefulset }} was evicted or deleted before it was drained.

  # Choose a time that is shorter than the one at which your certificates are renewed.
  - alert: NatsCertificateExpiring
    expr: min by (namespace, statefulset) (natsctl_controller_certificate_expiry_timestamp_seconds) - time() < 7 * 86400
    for: 15m
    labels: { severity: warning }
    annotations:
      summary: A server of {{ $labels.statefulset }} uses a certificate that expires within a week.

  # A leader has a pass at least every 30 seconds.
  - alert: NatsctlNotReconciling
    expr: >-
      time() - max by (namespace) (natsctl_controller_last_successful_reconcile_timestamp_seconds and natsctl_controller_leader == 1) > 600
      or max by (namespace) (natsctl_controller_leader) == 0
      or absent(natsctl_controller_leader)
    for: 5m
    labels: { severity: critical }
    annotations:
      summary: Check the log of the natsctl controller. Nothing rolls out changes or loads renewed certificates.

  - alert: NatsctlWebhookUnreachable
    expr: max by (namespace) (natsctl_controller_webhook_unreachable) == 1
    for: 5m
    labels: { severity: warning }
    annotations:
      summary: The API server does not call natsctl's webhook, so node drains evict NATS Pods unprepared.

  - alert: NatsctlReconcileErrors
    expr: sum by (namespace) (increase(natsctl_controller_reconcile_errors_total[10m])) > 0
    for: 30m
    labels: { severity: warning }
    annotations:
      summary: Check the log of the natsctl controller. Its requests to the API server keep failing.
