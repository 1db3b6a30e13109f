tests(natsctl_tests DEPENDS rules report run actions rehearsal test_support
      NO_UNITY host_test.cc jetstream_condition_test.cc jetstream_data_test.cc moving_clients_test.cc plan_files_test.cc streams_test.cc
            playbook_reader_test.cc pod_test.cc rehearsal_data_test.cc rehearsal_parts_test.cc sandbox_config_test.cc settled_test.cc cluster_snapshot_test.cc super_cluster_test.cc)
add_dependencies(natsctl_tests fake_kubectl)
