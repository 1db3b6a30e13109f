tests(nats_tests DEPENDS nats)
