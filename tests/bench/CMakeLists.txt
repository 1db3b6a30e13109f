# Compares nats-broker with nats-server: `make bench`. A quick run of every scenario is a test, so that the benchmark keeps
# working.
file(GLOB sources CONFIGURE_DEPENDS *.cc)
add_executable(bench ${sources})
target_link_libraries(bench PRIVATE project_settings test_support OpenSSL::SSL)
target_precompile_headers(bench REUSE_FROM standard_library)
add_dependencies(bench brokers)
add_test(NAME "bench: every scenario runs" COMMAND bench --quick --only-broker)
set_tests_properties("bench: every scenario runs" PROPERTIES TIMEOUT 120 LABELS system)

add_subdirectory(natsctl)
add_subdirectory(backup)
