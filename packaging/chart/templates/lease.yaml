# Part of the release so that uninstalling removes it. The controller creates the Lease if it is missing.
apiVersion: coordination.k8s.io/v1
kind: Lease
{{ include "natsctl.metadata" . }}
