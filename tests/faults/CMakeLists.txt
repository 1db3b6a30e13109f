tests(faults_tests DEPENDS verify faults test_support)

# Not tests of ctest, since they take eight minutes: `make test-faults`.
add_executable(natsctl_with_defects EXCLUDE_FROM_ALL defects/natsctl_with_defects.cc)
target_link_libraries(natsctl_with_defects PRIVATE cli)
target_precompile_headers(natsctl_with_defects REUSE_FROM standard_library)
# Next to natsctl, where it finds the bundled brokers.
set_target_properties(natsctl_with_defects PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})

add_executable(defects_tests EXCLUDE_FROM_ALL defects/defects_test.cc ../e2e/testbed.cc ../e2e/jetstream_client.cc)
target_link_libraries(defects_tests PRIVATE faults run actions cluster probe test_support test_main doctest::doctest)
target_compile_definitions(defects_tests PRIVATE PROGRAM_WITH_DEFECTS="$<TARGET_FILE:natsctl_with_defects>")
target_precompile_headers(defects_tests REUSE_FROM standard_library)
add_dependencies(defects_tests natsctl_with_defects natsctl brokers)
