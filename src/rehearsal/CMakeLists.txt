module(rehearsal DEPENDS base nats rules plan playbook net platform cluster probe parity release config gates checks manifests actions output commands
       NO_UNITY jetstream_load.cc)
