module(gates DEPENDS base nats plan playbook cluster config)
