module(config DEPENDS base nats findings rules plan playbook net platform cluster ${LIBRARY_sodium} OpenSSL::Crypto)
