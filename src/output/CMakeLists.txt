module(output DEPENDS base nats findings plan playbook net platform cluster probe run)
