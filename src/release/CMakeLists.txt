module(release DEPENDS base nats findings plan net platform cluster)
