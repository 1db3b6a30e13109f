tests(backup_tests DEPENDS backup test_support)
