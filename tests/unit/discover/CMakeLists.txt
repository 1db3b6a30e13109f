tests(discover_tests DEPENDS plan discover test_support)
