# These tests need root and run serially: `make test-kubernetes`, not `make test`.
tests(kubernetes_tests DEPENDS run actions cluster probe test_support LABELS kubernetes RUN_SERIAL TRUE TIMEOUT 900)
if(TARGET kubernetes_tests)
  add_dependencies(kubernetes_tests natsctl kill_at)
endif()
