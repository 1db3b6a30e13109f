module(broker_net DEPENDS base broker_log OpenSSL::SSL)
