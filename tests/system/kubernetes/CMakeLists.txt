# These tests need root: `make test-kubernetes`, not `make test`. Each has a Kubernetes of its own.
tests(kubernetes_tests DEPENDS run actions cluster probe web test_support LABELS kubernetes TIMEOUT 900)
if(TARGET kubernetes_tests)
  target_sources(kubernetes_tests PRIVATE ../e2e/jetstream_client.cc)
  add_dependencies(kubernetes_tests natsctl kill_at)
endif()
