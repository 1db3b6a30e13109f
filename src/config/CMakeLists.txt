module(config DEPENDS base nats findings rules plan playbook net platform cluster release ${LIBRARY_sodium} OpenSSL::Crypto)
