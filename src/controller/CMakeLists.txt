module(controller DEPENDS base nats findings rules plan playbook net platform cluster config manifests actions run output web commands)
