tests(inputs_tests DEPENDS cli test_support NO_UNITY options_and_keys_test.cc)
