tests(scenario_tests DEPENDS simulation)
