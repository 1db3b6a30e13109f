module(rehearsal DEPENDS base nats plan playbook net platform cluster probe release config gates checks actions output upgrade OpenSSL::Crypto
       NO_UNITY certificate_authority.cc jetstream_load.cc)
