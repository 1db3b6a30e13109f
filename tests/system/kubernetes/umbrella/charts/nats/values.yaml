image: { registry: localhost, repository: bitnami/nats, tag: "", digest: "" }
