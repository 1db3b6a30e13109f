# Shortens the waits of the chart.
config:
  merge: { lame_duck_grace_period: 1s }
container:
  merge:
    startupProbe: { initialDelaySeconds: 0, periodSeconds: 1, failureThreshold: 300 }
    readinessProbe: { initialDelaySeconds: 0, periodSeconds: 2 }
