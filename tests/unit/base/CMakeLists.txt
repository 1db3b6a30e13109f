tests(base_tests DEPENDS base net test_support)
