apiVersion: v2
name: nats
description: Three servers in the shape of Bitnami's chart, with a config in a Secret, no preStop hook and a short grace period.
version: 9.0.0
