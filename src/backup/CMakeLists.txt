module(backup DEPENDS base nats findings rules plan net cluster)
