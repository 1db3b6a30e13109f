# These tests need root: `make test-kubernetes`, not `make test`. Each has a Kubernetes of its own.
tests(kubernetes_tests DEPENDS run actions cluster probe test_support LABELS kubernetes TIMEOUT 600)
if(TARGET kubernetes_tests)
  add_dependencies(kubernetes_tests natsctl kill_at)
endif()
