tests(gates_tests DEPENDS playbook cluster probe config gates run test_support
      NO_UNITY jetstream_condition_test.cc jetstream_data_test.cc restart_losses_test.cc settled_test.cc super_cluster_test.cc)
