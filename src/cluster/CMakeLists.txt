module(cluster DEPENDS base nats findings plan net platform)
