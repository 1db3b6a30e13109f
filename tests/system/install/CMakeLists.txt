tests(install_tests DEPENDS base test_support)
add_dependencies(install_tests natsctl)
