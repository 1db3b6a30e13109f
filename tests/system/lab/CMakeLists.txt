# These tests need root and run serially: `make test-lab`, not `make test`.
tests(lab_tests DEPENDS run actions cluster probe test_support LABELS lab RUN_SERIAL TRUE TIMEOUT 600)
if(TARGET lab_tests)
  target_sources(lab_tests PRIVATE ../e2e/jetstream_client.cc)
  add_dependencies(lab_tests natsctl brokers kill_at)
endif()
