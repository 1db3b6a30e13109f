add_subdirectory(small_disk)
add_subdirectory(verify)
add_subdirectory(inject)

# The preloaded library that holds natsctl at each journal record.
add_library(announce_records MODULE preload/announce_records.cc)
set_target_properties(announce_records PROPERTIES PREFIX "")
target_link_libraries(announce_records PRIVATE project_settings)

tests(faults_tests DEPENDS verify faults test_support TIMEOUT 240)
target_sources(faults_tests PRIVATE ../e2e/testbed.cc)
add_dependencies(faults_tests announce_records natsctl brokers)

# `make test-long SUITE=seeds`
add_executable(upgrade_with_faults program/main.cc)
target_link_libraries(upgrade_with_faults PRIVATE faults)
target_precompile_headers(upgrade_with_faults REUSE_FROM standard_library)
add_dependencies(upgrade_with_faults announce_records natsctl)

# natsctl's own code, with two functions that the linker replaces: gates::GateWaiter::wait() and actions::action_table().
add_executable(natsctl_with_defects defects/natsctl_with_defects.cc)
target_link_libraries(natsctl_with_defects PRIVATE cli)
target_link_options(natsctl_with_defects PRIVATE
  LINKER:--wrap=_ZN5gates10GateWaiter4waitERKNS_11GateRequestE LINKER:--wrap=_ZN7actions12action_tableEv)
target_precompile_headers(natsctl_with_defects REUSE_FROM standard_library)

# Not registered with ctest, since it takes eight minutes: `make test-long SUITE=faults`.
add_executable(defects_tests EXCLUDE_FROM_ALL defects/defects_test.cc ../e2e/testbed.cc ../e2e/jetstream_client.cc)
target_link_libraries(defects_tests PRIVATE faults test_support test_main doctest::doctest)
target_precompile_headers(defects_tests REUSE_FROM standard_library)
add_dependencies(defects_tests announce_records natsctl_with_defects natsctl brokers)
