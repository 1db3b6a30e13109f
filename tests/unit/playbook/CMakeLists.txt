tests(playbook_tests DEPENDS plan playbook gates actions test_support
      NO_UNITY playbook_reader_test.cc golden_test.cc)
