module(controller DEPENDS base nats findings plan playbook net platform run output web upgrade)
