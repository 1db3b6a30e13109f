tests(backup_system_tests DEPENDS backup test_support TIMEOUT 480 NO_UNITY ../e2e/testbed.cc)
add_dependencies(backup_system_tests natsctl)
