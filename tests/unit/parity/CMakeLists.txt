tests(parity_tests DEPENDS parity test_support)
