apiVersion: v2
name: shop
description: An application with NATS as a subchart.
version: 1.0.0
dependencies: [{ name: nats, version: 9.0.0 }]
