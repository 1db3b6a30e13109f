tests(plan_tests DEPENDS plan playbook gates test_support
      NO_UNITY plan_files_test.cc)
