apiVersion: v2
name: natsctl
description: Replaces the Pods of a NATS cluster safely, in rollouts and in node drains.
type: application
version: 0.1.0
appVersion: 0.1.0
kubeVersion: ">=1.25.0-0"
