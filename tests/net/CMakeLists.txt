tests(net_tests DEPENDS net cluster test_support)
