apiVersion: v2
name: natsctl
description: Safely replaces NATS Pods during rollouts and node drains.
type: application
version: 0.1.0
appVersion: 0.1.0
kubeVersion: ">=1.25.0-0"
