# Measures the cost of natsctl: `make bench`. A quick run is a test.
add_executable(natsctl_bench main.cc cases.cc own_time.cc monitors.cc program.cc ../tables.cc ../goals.cc ../numbers.cc
               ../../system/e2e/testbed.cc)
target_link_libraries(natsctl_bench PRIVATE project_settings test_support run)
target_precompile_headers(natsctl_bench REUSE_FROM standard_library)
add_dependencies(natsctl_bench natsctl brokers)
add_test(NAME "bench: natsctl's own cost is measured" COMMAND natsctl_bench --quick)
set_tests_properties("bench: natsctl's own cost is measured" PROPERTIES TIMEOUT 120 LABELS system)
