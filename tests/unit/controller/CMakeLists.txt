tests(controller_tests DEPENDS controller test_support)
