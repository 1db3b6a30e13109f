module(checks DEPENDS base findings nats rules plan playbook net platform cluster probe release config clients gates)
