module(controller DEPENDS base nats findings plan playbook net platform cluster actions run output web commands)
