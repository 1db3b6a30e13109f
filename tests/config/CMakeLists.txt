tests(config_tests DEPENDS net config gates test_support)
