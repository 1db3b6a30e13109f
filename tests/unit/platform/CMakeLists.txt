tests(platform_tests DEPENDS net platform checks test_support TIMEOUT 240
      NO_UNITY host_test.cc pod_test.cc)
add_dependencies(platform_tests fake_kubectl)
