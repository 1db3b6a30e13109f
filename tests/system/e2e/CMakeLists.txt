# The timeout only ends a test that hangs. A path of several upgrades takes minutes while other tests run.
tests(e2e_tests DEPENDS commands web output run actions cluster probe small_disk test_support libnats TIMEOUT 480
      NO_UNITY access_test.cc configs_test.cc deployments.cc moving_clients_test.cc procedures_test.cc reload_test.cc remedies_test.cc silent_changes_test.cc streams_test.cc)

# The preloaded library that kills natsctl at a journal event.
add_library(kill_at MODULE preload/kill_at.cc)
set_target_properties(kill_at PROPERTIES PREFIX "")
target_link_libraries(kill_at PRIVATE project_settings)

if(TARGET e2e_tests)
  add_dependencies(e2e_tests natsctl brokers kill_at demo-orders)
endif()

# Not registered with ctest, since it takes long: `make test-long SUITE=sweep` (tests/README.md).
add_executable(kill_sweep EXCLUDE_FROM_ALL sweep/kill_sweep.cc kills.cc testbed.cc)
target_link_libraries(kill_sweep PRIVATE run actions cluster probe test_support test_main doctest::doctest)
target_precompile_headers(kill_sweep REUSE_FROM standard_library)
add_dependencies(kill_sweep natsctl brokers kill_at)

# `make test-long SUITE=stops`
add_executable(stop_sweep EXCLUDE_FROM_ALL sweep/stop_sweep.cc jetstream_client.cc kills.cc testbed.cc)
target_link_libraries(stop_sweep PRIVATE run actions cluster probe test_support test_main doctest::doctest)
target_precompile_headers(stop_sweep REUSE_FROM standard_library)
add_dependencies(stop_sweep natsctl kill_at)

# `make test-long SUITE=matrix`
add_executable(release_matrix EXCLUDE_FROM_ALL matrix/matrix.cc matrix/trial.cc testbed.cc)
target_link_libraries(release_matrix PRIVATE rehearsal test_support test_main doctest::doctest)
target_precompile_headers(release_matrix REUSE_FROM standard_library)
add_dependencies(release_matrix natsctl)

# `make bench SUITE=disruption`
add_executable(disruption_bench EXCLUDE_FROM_ALL bench/disruption.cc bench/jetstream.cc bench/server_costs.cc bench/stream_load.cc
               jetstream_client.cc js_clients.cc plain_load.cc procedures.cc testbed.cc)
target_link_libraries(disruption_bench PRIVATE cluster probe libnats test_support test_main doctest::doctest)
target_precompile_headers(disruption_bench REUSE_FROM standard_library)
add_dependencies(disruption_bench natsctl)

# `make bench SUITE=devices` and `SUITE=accounts`
add_executable(large_clusters_bench EXCLUDE_FROM_ALL bench/crowd.cc bench/large_clusters.cc bench/server_costs.cc ../../bench/peer.cc
               plain_load.cc procedures.cc testbed.cc)
target_link_libraries(large_clusters_bench PRIVATE cluster probe libnats test_support test_main doctest::doctest)
target_precompile_headers(large_clusters_bench REUSE_FROM standard_library)

# `make bench SUITE=commands`
add_executable(commands_bench EXCLUDE_FROM_ALL bench/commands.cc bench/crowd.cc bench/distant_host.cc bench/filled_cluster.cc
               ../../bench/peer.cc jetstream_client.cc testbed.cc)
target_link_libraries(commands_bench PRIVATE run test_support test_main doctest::doctest)
target_precompile_headers(commands_bench REUSE_FROM standard_library)
add_dependencies(commands_bench kill_at)

# `make bench SUITE=distance`
add_executable(distance_bench EXCLUDE_FROM_ALL bench/distance.cc jetstream_client.cc ../lab/lab.cc)
target_link_libraries(distance_bench PRIVATE cluster test_support test_main doctest::doctest)
target_precompile_headers(distance_bench REUSE_FROM standard_library)
add_dependencies(distance_bench natsctl)

# What rehearsals of large clusters cost: `make bench SUITE=rehearsal`.
add_executable(rehearsal_scale EXCLUDE_FROM_ALL bench/scale.cc testbed.cc)
target_link_libraries(rehearsal_scale PRIVATE rehearsal test_support test_main doctest::doctest)
target_precompile_headers(rehearsal_scale REUSE_FROM standard_library)
add_dependencies(rehearsal_scale natsctl brokers)
