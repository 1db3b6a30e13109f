# For ctest: a title that begins with "system: " moves a test to `make test-system`.
foreach(test IN LISTS discovered)
  if(test MATCHES "_tests:system: ")
    set_tests_properties("${test}" PROPERTIES LABELS system)
  endif()
endforeach()
