module(upgrade DEPENDS base nats findings rules plan playbook platform cluster probe release config clients gates discover checks actions run output)
