tests(web_tests DEPENDS web output run test_support)
target_sources(web_tests PRIVATE ../run/runner_fixture.cc)
