tests(checks_tests DEPENDS release config checks actions test_support)
