tests(docs_tests DEPENDS cli)
add_dependencies(docs_tests natsctl)
