# The commands are a library so that tests can link them.
file(GLOB sources CONFIGURE_DEPENDS *.cc)
list(FILTER sources EXCLUDE REGEX "/main\\.cc$")
unity_sources(parts 32 ${sources})  # parses CLI11 only once
add_library(cli STATIC ${parts})
target_link_libraries(cli PUBLIC project_settings base nats plan playbook net platform cluster probe release clients gates discover checks actions run output upgrade rehearsal
                      PRIVATE CLI11::CLI11)
target_precompile_headers(cli REUSE_FROM standard_library)

add_executable(natsctl main.cc)
target_link_libraries(natsctl PRIVATE cli)
target_precompile_headers(natsctl REUSE_FROM standard_library)
set_target_properties(natsctl PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
