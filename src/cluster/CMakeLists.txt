module(cluster DEPENDS base nats plan net platform probe)
