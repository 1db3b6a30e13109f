# Not registered with ctest, since it takes long: `make test-long SUITE=inventory`.
add_executable(inventory_suite EXCLUDE_FROM_ALL inventory_test.cc tenant_cluster.cc)
target_link_libraries(inventory_suite PRIVATE cluster test_support test_main project_paths doctest::doctest)
target_compile_options(inventory_suite PRIVATE ${TEST_OPTIONS})
target_precompile_headers(inventory_suite REUSE_FROM test_headers)
