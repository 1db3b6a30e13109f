tests(net_tests DEPENDS net cluster test_support)
add_dependencies(net_tests brokers)
