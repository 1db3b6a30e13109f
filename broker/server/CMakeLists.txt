# unsupported_options.cc defines short names (text, number, flag) that collide with those of other files.
module(broker_server DEPENDS base nats broker_net broker_websocket broker_protocol broker_subjects broker_claims broker_accounts broker_dispatch broker_sessions broker_cluster broker_gateway broker_leaf broker_ocsp
       NO_UNITY unsupported_options.cc)
