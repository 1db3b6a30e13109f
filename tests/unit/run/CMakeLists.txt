tests(run_tests DEPENDS platform probe actions run test_support)
