tests(formats_tests DEPENDS controller rehearsal run test_support)
