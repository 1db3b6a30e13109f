tests(broker_tests DEPENDS broker_main broker_monitor broker_server test_support
      NO_UNITY cluster_mixed_test.cc cluster_pool_test.cc gateway_options_test.cc gateway_test.cc jwt_login_test.cc
            leaf_options_test.cc leaf_secured_test.cc leaf_websocket_test.cc monitor_test.cc monitoring_port_test.cc options_test.cc
            parser_common_prefix_test.cc program_test.cc service_imports_test.cc sharing_test.cc tls_listeners_test.cc
            websocket_options_test.cc)
add_dependencies(broker_tests brokers)
