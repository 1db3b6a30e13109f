module(discover DEPENDS base nats plan net platform cluster config)
