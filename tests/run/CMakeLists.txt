tests(run_tests DEPENDS cli output platform probe actions run test_support)
