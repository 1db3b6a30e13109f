tests(release_tests DEPENDS release test_support httplib)
