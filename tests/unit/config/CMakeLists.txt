tests(config_tests DEPENDS net config test_support)
