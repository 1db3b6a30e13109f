module(parity DEPENDS base nats findings rules plan net platform cluster probe)
