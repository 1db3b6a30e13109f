# Each transcript is four tests: against nats-broker and against three real servers.
file(GLOB transcripts CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *.transcript)
set(cases "")
foreach(transcript ${transcripts})
  string(REPLACE .transcript "" name ${transcript})
  string(APPEND cases "TRANSCRIPT(\"${name}\")\n")
endforeach()
file(CONFIGURE OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/transcripts.inc CONTENT "${cases}")

tests(protocol_tests DEPENDS test_support)
target_include_directories(protocol_tests PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
add_dependencies(protocol_tests brokers)
