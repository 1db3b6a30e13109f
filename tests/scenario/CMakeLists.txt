add_subdirectory(simulation)
tests(scenario_tests DEPENDS simulation TIMEOUT 1800)

# A new file is a new test, which ctest learns when the program is linked.
file(GLOB cases CONFIGURE_DEPENDS cases/*.txt)
set_target_properties(scenario_tests PROPERTIES LINK_DEPENDS "${cases}")
