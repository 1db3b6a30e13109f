# The commands are a library so that tests can link them.
file(GLOB sources CONFIGURE_DEPENDS *.cc)
list(FILTER sources EXCLUDE REGEX "/main\\.cc$")
unity_sources(parts 32 ${sources})  # parses CLI11 only once
add_library(cli STATIC ${parts})
target_link_libraries(cli PUBLIC project_settings base nats plan playbook net platform cluster backup probe release clients gates discover checks actions run output web commands rehearsal controller
                      PRIVATE CLI11::CLI11)
target_precompile_headers(cli REUSE_FROM standard_library)

# For `natsctl version`.
find_file(SODIUM_VERSION_HEADER sodium/version.h REQUIRED)
file(STRINGS ${SODIUM_VERSION_HEADER} sodium_VERSION REGEX "define SODIUM_VERSION_STRING")
string(REGEX MATCH "[0-9.]+" sodium_VERSION "${sodium_VERSION}")
string(JOIN , libraries "libnats ${LIBNATS_VERSION}" "OpenSSL ${OPENSSL_VERSION}" "cpp-httplib ${HTTPLIB_VERSION}"
       "Boost ${Boost_VERSION}" "Chart.js ${CHART_JS_VERSION}" "CLI11 ${CLI11_VERSION}" "fmt ${fmt_VERSION}" "libsodium ${sodium_VERSION}" "spdlog ${spdlog_VERSION}"
       "yaml-cpp ${yaml-cpp_VERSION}" "zlib ${ZLIB_VERSION_STRING}")
set(description ${CMAKE_BINARY_DIR}/generated/cli/build.cc)
add_custom_target(describe_build BYPRODUCTS ${description} COMMENT "Reading the commit" VERBATIM
  COMMAND ${CMAKE_COMMAND} -DOUTPUT=${description} -DLIBRARIES=${libraries} -P ${CMAKE_SOURCE_DIR}/cmake/describe_build.cmake)
target_sources(cli PRIVATE ${description})
add_dependencies(cli describe_build)

add_executable(natsctl main.cc)
target_link_libraries(natsctl PRIVATE cli program_settings)
target_precompile_headers(natsctl REUSE_FROM standard_library)
set_target_properties(natsctl PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
