# The parts of the suite that `make test` runs or reuses.
tests(setups_tests DEPENDS net test_support TIMEOUT 600)
add_dependencies(setups_tests natsctl)

# `make test-long SUITE=setups`
file(GLOB suite CONFIGURE_DEPENDS suite/*.cc)
add_executable(setups EXCLUDE_FROM_ALL ${suite} application.cc choices.cc shell.cc)
target_link_libraries(setups PRIVATE release net test_support doctest::doctest)
target_compile_options(setups PRIVATE ${TEST_OPTIONS})
target_precompile_headers(setups REUSE_FROM test_headers)
add_dependencies(setups natsctl)
