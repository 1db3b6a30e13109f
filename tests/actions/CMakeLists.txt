tests(actions_tests DEPENDS playbook net platform cluster probe release config clients gates actions rehearsal test_support
      NO_UNITY moving_clients_test.cc streams_test.cc)
