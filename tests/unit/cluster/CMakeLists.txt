tests(cluster_tests DEPENDS net platform cluster test_support)
