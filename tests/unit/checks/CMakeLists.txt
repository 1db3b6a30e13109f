tests(checks_tests DEPENDS release config checks actions run test_support NO_UNITY scale_test.cc)
