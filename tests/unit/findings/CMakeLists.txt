tests(findings_tests DEPENDS findings)
