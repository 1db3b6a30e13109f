module(rehearsal DEPENDS base nats plan playbook net platform cluster probe release config gates checks actions output OpenSSL::Crypto
       NO_UNITY certificate_authority.cc client_load.cc jetstream_load.cc)
