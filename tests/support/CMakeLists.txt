module(test_support DEPENDS base nats exec monitor)
target_link_libraries(test_support PUBLIC project_paths doctest::doctest OpenSSL::SSL ZLIB::ZLIB PkgConfig::httplib)
target_compile_definitions(test_support PRIVATE
  BROKER_VERSION="${BROKER_VERSION}" BROKER_NEXT_VERSION="${BROKER_NEXT_VERSION}")

# A fake kubectl for tests without a Kubernetes cluster.
file(GLOB fake_kubectl_sources CONFIGURE_DEPENDS fake_kubectl/*.cc)
add_executable(fake_kubectl ${fake_kubectl_sources})
target_link_libraries(fake_kubectl PRIVATE project_settings exec)
