tests(docs_tests DEPENDS cli test_support)
add_dependencies(docs_tests natsctl)
