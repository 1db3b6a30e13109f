module(broker_accounts DEPENDS base nats broker_log broker_subjects broker_claims ${LIBRARY_crypt})
