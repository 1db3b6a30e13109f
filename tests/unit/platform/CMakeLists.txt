tests(platform_tests DEPENDS net platform test_support
      NO_UNITY host_test.cc pod_test.cc)
add_dependencies(platform_tests fake_kubectl)
