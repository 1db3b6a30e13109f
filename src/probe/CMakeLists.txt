module(probe DEPENDS base nats plan net cluster)
