module(plan DEPENDS base nats findings)
