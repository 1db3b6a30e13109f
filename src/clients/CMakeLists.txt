module(clients DEPENDS base nats plan playbook cluster actions)
