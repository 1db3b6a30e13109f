# Read by ctest. A test that compares durations runs alone: other tests would slow down natsctl's work, but not the timers of a manual
# procedure.
set(timed ${e2e_tests_TESTS})
list(FILTER timed INCLUDE REGEX "is faster$")
foreach(test IN LISTS timed)
  set_tests_properties("${test}" PROPERTIES RUN_SERIAL TRUE)
endforeach()
