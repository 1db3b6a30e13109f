find_package(doctest REQUIRED)
include(doctest)
if(CMAKE_CXX_COMPILER_ID STREQUAL Clang)  # doctest includes <ciso646>, which warns that it is obsolete
  target_compile_options(doctest::doctest INTERFACE -Wno-cpp)
endif()

# The precompiled header of all tests. Tests mostly wait, so they are not optimized.
set(TEST_OPTIONS -O0)
file(WRITE ${CMAKE_BINARY_DIR}/generated/test_headers.cc "")
add_library(test_headers STATIC ${CMAKE_BINARY_DIR}/generated/test_headers.cc)
target_link_libraries(test_headers PUBLIC project_settings doctest::doctest)
target_compile_options(test_headers PRIVATE ${TEST_OPTIONS})
precompiled(test_headers "doctest ${doctest_VERSION}, fmt ${fmt_VERSION}"
            ${STANDARD_HEADERS} <doctest/doctest.h>)

# tests(<name> DEPENDS a b): builds the files of this directory as one program and registers each case with ctest. LABELS,
# RUN_SERIAL and TIMEOUT (in seconds) are ctest properties. NO_UNITY is as in module().
function(tests name)
  cmake_parse_arguments(T "" "LABELS;RUN_SERIAL;TIMEOUT" "DEPENDS;NO_UNITY" ${ARGN})
  file(GLOB sources CONFIGURE_DEPENDS *.cc)
  if(NOT sources)
    return()
  endif()
  # No property may be empty: CMake drops empty arguments when it generates the ctest file.
  foreach(default IN ITEMS "LABELS=${DEFAULT_LABEL}" "RUN_SERIAL=FALSE" "TIMEOUT=120")
    string(REGEX MATCH "^([A-Z_]+)=(.*)$" _ ${default})
    if(NOT T_${CMAKE_MATCH_1})
      set(T_${CMAKE_MATCH_1} ${CMAKE_MATCH_2})
    endif()
  endforeach()
  if(SANITIZE)  # instrumented programs are slower, especially at startup
    math(EXPR T_TIMEOUT "3 * ${T_TIMEOUT}")
  endif()
  list(TRANSFORM T_NO_UNITY PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/)
  list(REMOVE_ITEM sources ${T_NO_UNITY} "")
  unity_sources(parts 12 ${sources})
  add_executable(${name} ${parts} ${T_NO_UNITY})
  target_link_libraries(${name} PRIVATE ${T_DEPENDS} test_main project_paths doctest::doctest)
  target_compile_options(${name} PRIVATE ${TEST_OPTIONS})
  target_precompile_headers(${name} REUSE_FROM test_headers)
  # GOMAXPROCS gives servers two worker threads on any host, so that delivery across threads is tested. A test that runs no case
  # fails, for example if CMake has split its title at a ';'. For the exit code 77 see skip.h.
  set(properties TIMEOUT ${T_TIMEOUT} RUN_SERIAL ${T_RUN_SERIAL} ENVIRONMENT GOMAXPROCS=2
                 SKIP_RETURN_CODE 77 FAIL_REGULAR_EXPRESSION "cases:.0.[|]")
  doctest_discover_tests(${name} TEST_PREFIX "${name}:" TEST_LIST discovered PROPERTIES ${properties} LABELS ${T_LABELS})
  set_property(DIRECTORY APPEND PROPERTY TEST_INCLUDE_FILES ${CMAKE_SOURCE_DIR}/tests/label_system_tests.cmake)
  add_dependencies(${T_LABELS}_programs ${name})
endfunction()

add_library(test_main OBJECT main.cc)
target_link_libraries(test_main PUBLIC project_settings doctest::doctest)

add_library(project_paths STATIC project_paths.cc)
target_link_libraries(project_paths PUBLIC project_settings)
target_compile_definitions(project_paths PRIVATE PROJECT_ROOT="${CMAKE_SOURCE_DIR}" BUILD_ROOT="${CMAKE_BINARY_DIR}")

add_subdirectory(support)
add_subdirectory(unit/platform/fake_kubectl)

# For each label, the target LABEL_programs builds what its tests need.
foreach(label smoke unit scenario broker fuzz system lab containers kubernetes)
  add_custom_target(${label}_programs)
endforeach()

# group(<label> directories...)
function(group DEFAULT_LABEL)
  foreach(directory ${ARGN})
    add_subdirectory(${directory})
  endforeach()
endfunction()

file(GLOB unit_directories CONFIGURE_DEPENDS unit/*)
group(smoke system/smoke system/setups)  # first, since they take longest
group(unit ${unit_directories})
group(scenario scenario)
group(broker broker broker/protocol broker/fuzz)
group(system system/install system/faults system/inventory system/e2e system/backup system/lab system/containers system/kubernetes bench)
add_dependencies(system_programs unit_programs scenario_programs broker_programs bench natsctl_bench)
