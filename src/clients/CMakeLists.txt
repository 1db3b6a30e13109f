module(clients DEPENDS base nats findings plan playbook cluster)
