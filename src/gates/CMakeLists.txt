module(gates DEPENDS base nats findings plan playbook cluster config canary)
