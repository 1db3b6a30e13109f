module(config DEPENDS base nats findings plan net platform cluster)
