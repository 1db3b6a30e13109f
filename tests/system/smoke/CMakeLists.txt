tests(smoke_tests DEPENDS run cluster test_support TIMEOUT 300)
target_sources(smoke_tests PRIVATE ../e2e/testbed.cc ../e2e/jetstream_client.cc)
add_dependencies(smoke_tests natsctl)
