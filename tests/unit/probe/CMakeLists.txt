tests(probe_tests DEPENDS net probe test_support)
