module(manifests DEPENDS base nats findings rules plan playbook platform cluster config gates checks)
