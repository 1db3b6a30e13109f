tests(output_tests DEPENDS output run test_support)
target_sources(output_tests PRIVATE ../run/runner_fixture.cc)
