tests(actions_tests DEPENDS playbook net platform cluster probe release config clients gates actions rehearsal test_support
      NO_UNITY streams_test.cc)
