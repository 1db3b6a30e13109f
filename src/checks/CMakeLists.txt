module(checks DEPENDS base findings nats rules plan playbook net platform cluster backup probe release config clients gates)
