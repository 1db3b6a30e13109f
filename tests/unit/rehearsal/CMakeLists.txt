tests(rehearsal_tests DEPENDS probe rehearsal test_support
      NO_UNITY rehearsal_data_test.cc sandbox_config_test.cc cluster_snapshot_test.cc)
