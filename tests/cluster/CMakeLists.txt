tests(cluster_tests DEPENDS net cluster test_support)
