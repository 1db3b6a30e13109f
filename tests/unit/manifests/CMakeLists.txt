tests(manifests_tests DEPENDS manifests test_support)
