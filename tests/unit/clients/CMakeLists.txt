tests(clients_tests DEPENDS probe clients test_support)
