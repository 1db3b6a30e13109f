# These tests need root and run serially: `make test-containers`, not `make test`.
tests(containers_tests DEPENDS run actions cluster probe test_support LABELS containers RUN_SERIAL TRUE TIMEOUT 600)
if(TARGET containers_tests)
  target_sources(containers_tests PRIVATE ../lab/lab.cc)  # for tests with a host and an engine
  target_sources(containers_tests PRIVATE ../e2e/jetstream_client.cc)
  add_dependencies(containers_tests natsctl kill_at)
endif()
