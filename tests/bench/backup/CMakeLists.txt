# `make bench SUITE=backup`
add_executable(backup_bench EXCLUDE_FROM_ALL backup_bench.cc sequential_client.cc ../../system/backup/account_client.cc
               ../../system/e2e/testbed.cc)
target_link_libraries(backup_bench PRIVATE backup test_support test_main doctest::doctest)
target_precompile_headers(backup_bench REUSE_FROM standard_library)
add_dependencies(backup_bench natsctl)
