module(canary DEPENDS base nats findings plan cluster clients)
