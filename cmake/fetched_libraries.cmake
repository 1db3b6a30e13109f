# libnats and cpp-httplib are compiled from pinned sources, so that every build has the same releases. Distributions have old ones,
# or no static archives. Chart.js is pinned likewise. The sources are unpacked into the build directory, and their warnings are not shown.
include(${CMAKE_CURRENT_LIST_DIR}/fetch_source.cmake)

set(LIBNATS_VERSION 3.10.1)
set(libnats_sum 1765533bbc1270ab7c89e3481b4778db7d1e7b4db2fa906b6602cd5c02846222)
fetch_source(libnats_archive
  DEBIAN pool/main/n/nats.c/nats.c_${LIBNATS_VERSION}.orig.tar.gz ${libnats_sum}
  UPSTREAM https://github.com/nats-io/nats.c/archive/refs/tags/v${LIBNATS_VERSION}.tar.gz ${libnats_sum} nats.c-${LIBNATS_VERSION}.tar.gz)

set(HTTPLIB_VERSION 0.72.0)
fetch_source(httplib_source
  DEBIAN pool/main/c/cpp-httplib/cpp-httplib_${HTTPLIB_VERSION}+ds.orig.tar.xz bcb4f30309d1045bf6f2c23fc80f14e362008f306a3cc8fe422531f75cbe35db
  UPSTREAM https://raw.githubusercontent.com/yhirose/cpp-httplib/v${HTTPLIB_VERSION}/httplib.h
           f80415b523826eba32ce12cbcea998e90b0af70074216335baa1b61c677e5ed6 httplib-${HTTPLIB_VERSION}.h
  OR_NEWER)
if(httplib_source MATCHES "/cpp-httplib_([0-9.]*[0-9])[^/]*$")
  set(HTTPLIB_VERSION ${CMAKE_MATCH_1})
endif()

set(CHART_JS_VERSION 4.6.5)
fetch_npm_package(chart_js_archive chart.js ${CHART_JS_VERSION} 13e21f1d984232a3bdf15ea483c2ef4b7d41813616809872ec7ee52b91623f6e)

set(FETCHED ${CMAKE_BINARY_DIR}/fetched)

find_program(PATCH patch REQUIRED)

# read_patched(<variable> <file> <library>): reads a file, and applies patches/<library>-*.patch to the text.
function(read_patched variable file library)
  file(GLOB patches CONFIGURE_DEPENDS ${CMAKE_CURRENT_LIST_DIR}/patches/${library}-*.patch)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${patches})
  set(copy ${FETCHED}/${library}.patched)
  file(READ ${file} text)
  file(WRITE ${copy} "${text}")
  foreach(patch ${patches})
    execute_process(COMMAND ${PATCH} --quiet --force --fuzz=0 ${copy} ${patch} COMMAND_ERROR_IS_FATAL ANY)
  endforeach()
  file(READ ${copy} text)
  set(${variable} "${text}" PARENT_SCOPE)
endfunction()

# write_if_changed(<file> <text>): an unchanged file keeps its time, so that nothing is compiled again.
function(write_if_changed file text)
  file(WRITE ${file}.new "${text}")
  file(COPY_FILE ${file}.new ${file} ONLY_IF_DIFFERENT)
  file(REMOVE ${file}.new)
endfunction()

block()
  file(ARCHIVE_EXTRACT INPUT ${libnats_archive} DESTINATION ${FETCHED} PATTERNS */src/* */LICENSE)
  set(source ${FETCHED}/nats.c-${LIBNATS_VERSION}/src)
  file(COPY ${source}/nats.h ${source}/status.h ${source}/version.h DESTINATION ${FETCHED}/include/nats)

  read_patched(text ${source}/conn.c libnats)
  write_if_changed(${FETCHED}/conn.c "${text}")
  read_patched(text ${source}/opts.c libnats_options)
  write_if_changed(${FETCHED}/opts.c "${text}")
  read_patched(text ${source}/comsock.c libnats_sockets)
  write_if_changed(${FETCHED}/comsock.c "${text}")

  file(GLOB sources ${source}/*.c ${source}/glib/*.c ${source}/unix/*.c)
  list(REMOVE_ITEM sources ${source}/conn.c ${source}/opts.c ${source}/comsock.c)
  add_library(libnats STATIC ${sources} ${FETCHED}/conn.c ${FETCHED}/opts.c ${FETCHED}/comsock.c)
  target_include_directories(libnats PRIVATE ${source} ${source}/include ${source}/glib ${source}/unix)
  target_include_directories(libnats SYSTEM INTERFACE ${FETCHED}/include)
  target_compile_definitions(libnats PRIVATE LINUX _GNU_SOURCE _REENTRANT NATS_STATIC NATS_HAS_TLS NATS_USE_OPENSSL_1_1
                                             NATS_FORCE_HOST_VERIFICATION NATS_USE_LIBSODIUM)
  target_compile_options(libnats PRIVATE -std=c99 -w)
  target_link_libraries(libnats PRIVATE OpenSSL::SSL ${LIBRARY_sodium} Threads::Threads)
endblock()

block()
  if(NOT httplib_source MATCHES "\\.h$")
    file(ARCHIVE_EXTRACT INPUT ${httplib_source} DESTINATION ${FETCHED}/httplib-${HTTPLIB_VERSION} PATTERNS */httplib.h)
    file(GLOB httplib_source ${FETCHED}/httplib-${HTTPLIB_VERSION}/*/httplib.h)
  endif()
  read_patched(text ${httplib_source} httplib)

  # Like the library's split.py: the implementation between the two borders is compiled only once.
  string(REPEAT - 76 border)
  string(FIND "${text}" "// ${border}" begin)
  string(FIND "${text}" "// ${border}" end REVERSE)
  math(EXPR length "${end} - ${begin}")
  string(SUBSTRING "${text}" 0 ${begin} head)
  string(SUBSTRING "${text}" ${begin} ${length} implementation)
  string(SUBSTRING "${text}" ${end} -1 tail)
  string(REPLACE "inline " "" implementation "${implementation}")
  write_if_changed(${FETCHED}/include/httplib.h "${head}${tail}")
  write_if_changed(${FETCHED}/httplib.cc "#include <httplib.h>\nnamespace httplib {\n${implementation}}\n")

  add_library(httplib STATIC ${FETCHED}/httplib.cc)
  target_include_directories(httplib SYSTEM PUBLIC ${FETCHED}/include)
  target_compile_definitions(httplib PUBLIC CPPHTTPLIB_OPENSSL_SUPPORT)
  target_compile_definitions(httplib PRIVATE CPPHTTPLIB_EXPECT_100_THRESHOLD=0)  # asking before a body is sent costs a round trip
  target_compile_options(httplib PRIVATE -w)
  if(SANITIZE STREQUAL thread)  # otherwise the sanitizer does not see the guards of its static variables
    target_compile_options(httplib PRIVATE -fsanitize=thread)
  endif()
  target_link_libraries(httplib PRIVATE OpenSSL::SSL Threads::Threads)
endblock()

# Sets CHART_JS to the file that the web page embeds.
block(PROPAGATE CHART_JS)
  set(directory ${FETCHED}/chart.js-${CHART_JS_VERSION})
  set(file package/dist/chart.umd.min.js)
  file(ARCHIVE_EXTRACT INPUT ${chart_js_archive} DESTINATION ${directory} PATTERNS ${file})
  file(READ ${directory}/${file} text)
  string(REGEX REPLACE "//# sourceMappingURL=[^\n]*" "" text "${text}")  # the page has no source map
  set(CHART_JS ${directory}/chart.js)
  write_if_changed(${CHART_JS} "${text}")
endblock()
