module(commands DEPENDS base nats findings rules plan playbook net platform cluster backup probe release config clients gates discover checks actions run output web)
