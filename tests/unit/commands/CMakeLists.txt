tests(commands_tests DEPENDS commands test_support)
