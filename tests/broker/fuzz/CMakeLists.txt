tests(fuzz_tests DEPENDS broker_claims broker_protocol broker_s2 broker_websocket nats test_support LABELS fuzz)
