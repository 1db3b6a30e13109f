module(config DEPENDS base nats plan platform cluster gates)
