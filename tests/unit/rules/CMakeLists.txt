tests(rules_tests DEPENDS rules test_support)
