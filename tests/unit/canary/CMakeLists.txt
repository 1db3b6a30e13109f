tests(canary_tests DEPENDS canary test_support)
