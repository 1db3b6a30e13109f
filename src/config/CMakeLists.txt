module(config DEPENDS base nats findings plan playbook net platform cluster ${LIBRARY_sodium} OpenSSL::Crypto)
