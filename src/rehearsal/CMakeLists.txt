module(rehearsal NO_UNITY certificate_authority.cc client_load.cc jetstream_load.cc
       DEPENDS base nats plan playbook exec monitor gates actions run report OpenSSL::Crypto)
