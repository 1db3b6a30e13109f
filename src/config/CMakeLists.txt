module(config DEPENDS base nats plan net platform cluster)
