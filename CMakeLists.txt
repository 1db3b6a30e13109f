cmake_minimum_required(VERSION 4.4)
project(natsctl VERSION 0.1.0 LANGUAGES C CXX)

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
include(cmake/require_compiler.cmake)
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release CACHE STRING "" FORCE)
endif()
# -O2 builds faster than CMake's -O3.
set(CMAKE_C_FLAGS_RELEASE "-O2 -DNDEBUG")
set(CMAKE_CXX_FLAGS_RELEASE "-O2 -DNDEBUG")
# Dev is the build type of `make demo` and `make test`. It is made to compile quickly: see docs/building.md.
set(CMAKE_CXX_FLAGS_DEV "-O0 -fno-pie")
set(CMAKE_EXE_LINKER_FLAGS_DEV -no-pie)
set(SANITIZE "" CACHE STRING "address,undefined or thread")
# Unity builds (all builds but the preset `debug`) halve the time of a clean build. They require that names are unique within a directory,
# also in anonymous namespaces.
option(UNITY "compile the files of a directory as one translation unit" ON)
option(WHOLE_DIRECTORIES "with UNITY, never split a directory: for checks that spend half of their time in headers" OFF)
option(BUILD_TESTING "build the tests" OFF)
option(STATIC_PROGRAMS "link both programs statically, as `make dist` does" OFF)
option(PORTABLE_BROKER "link nats-broker with no shared library but the C library, for the hosts and containers of tests" OFF)

# The nats-server release whose behavior the bundled broker follows, and a second version number to upgrade to.
set(BROKER_VERSION 2.10.27)
set(BROKER_NEXT_VERSION 2.10.29)

# Uses a compiler cache and a fast linker if they are installed. The static programs are published, so they depend on neither.
if(NOT STATIC_PROGRAMS)
  find_program(CCACHE ccache)
  find_program(MOLD mold)
endif()
if(CCACHE)
  # Relative paths let clones share the cache. GCC's precompiled headers are not reproducible, so precompiled() provides a
  # checksum. Clang gets the header's absolute path as a separate argument, which that checksum makes redundant.
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env CCACHE_SLOPPINESS=pch_defines,time_macros
      CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=1 CCACHE_PCH_EXTSUM=1
      "CCACHE_IGNOREOPTIONS=-Xclang ${CMAKE_SOURCE_DIR}/*" ${CCACHE})
  set(CMAKE_C_COMPILER_LAUNCHER ${CMAKE_CXX_COMPILER_LAUNCHER})
endif()
execute_process(COMMAND ${CMAKE_CXX_COMPILER} --version OUTPUT_VARIABLE COMPILER_RELEASE)
if(MOLD)
  set(CMAKE_LINKER_TYPE MOLD)
endif()
# Most systems have an older libstdc++ than the compiler's, so the programs contain theirs. The sanitizers need the shared one.
include(CheckLinkerFlag)
check_linker_flag(CXX "-static-libstdc++;-static-libgcc" HAS_STATIC_RUNTIME)
if(HAS_STATIC_RUNTIME AND NOT SANITIZE AND NOT STATIC_PROGRAMS)
  add_link_options("$<$<LINK_LANGUAGE:CXX>:-static-libstdc++;-static-libgcc>")
endif()

if(STATIC_PROGRAMS)
  set(OPENSSL_USE_STATIC_LIBS ON)
  # The paths of this build must not reach the programs, so that every build gives the same files.
  add_compile_options(-ffile-prefix-map=${CMAKE_SOURCE_DIR}/= -ffile-prefix-map=${CMAKE_BINARY_DIR}/=
                      $<$<BOOL:${CMAKE_SYSROOT}>:-ffile-prefix-map=${CMAKE_SYSROOT}=>
                      $<$<BOOL:${GCC_RUNTIME}>:-ffile-prefix-map=${GCC_RUNTIME}=>)
  add_compile_definitions(BOOST_DISABLE_CURRENT_LOCATION)  # Clang names lambdas by their unmapped paths
endif()

# The libraries of the system. Of fmt and spdlog only the headers are used: Debian has no static archives of them, so they are
# compiled with src/base.
find_package(Boost 1.81 CONFIG REQUIRED)
find_package(OpenSSL 3 REQUIRED)
find_package(Threads REQUIRED)
find_package(fmt 9 REQUIRED)
find_package(spdlog REQUIRED)
find_package(CLI11 REQUIRED)
find_package(yaml-cpp REQUIRED)
# Static archives are preferred: fewer dependencies on hosts, and a faster start.
foreach(library yaml-cpp sodium crypt z)
  find_library(LIBRARY_${library} NAMES lib${library}.a ${library} REQUIRED)
endforeach()
set(ZLIB_LIBRARY ${LIBRARY_z})
find_package(ZLIB REQUIRED)
if(SANITIZE)  # intercepts crypt_r() and finds the real one only in a shared library
  set(LIBRARY_crypt crypt)
endif()
include(cmake/fetched_libraries.cmake)

add_library(project_settings INTERFACE)
target_include_directories(project_settings INTERFACE ${CMAKE_SOURCE_DIR} ${CMAKE_SOURCE_DIR}/src
                                                      ${CMAKE_BINARY_DIR}/generated)
target_compile_options(project_settings INTERFACE -Wall -Wextra -Wpedantic -Wshadow -Wconversion
  -Wnon-virtual-dtor -Woverloaded-virtual)
target_link_libraries(project_settings INTERFACE Threads::Threads)
if(UNITY AND CMAKE_CXX_COMPILER_ID STREQUAL GNU)  # GCC treats the included sources as headers
  target_compile_options(project_settings INTERFACE -Wno-subobject-linkage)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL Clang)  # TRY uses __COUNTER__
  target_compile_options(project_settings INTERFACE -Wno-c2y-extensions)
endif()
if(SANITIZE)
  target_compile_options(project_settings INTERFACE -fsanitize=${SANITIZE} -fno-omit-frame-pointer -g1)
  target_link_options(project_settings INTERFACE -fsanitize=${SANITIZE})
  target_compile_definitions(project_settings INTERFACE SANITIZED)
  # The address sanitizer already reports invalid pointers, and the supported processors allow unaligned access. These checks made
  # up five sixths of the instrumentation data, which slowed down every start.
  if(SANITIZE MATCHES undefined)
    target_compile_options(project_settings INTERFACE -fno-sanitize=null,alignment,object-size,vptr)
  endif()
endif()

# The standard library, compiled once and used by every file.
file(WRITE ${CMAKE_BINARY_DIR}/generated/standard_library.cc "")
add_library(standard_library STATIC ${CMAKE_BINARY_DIR}/generated/standard_library.cc)
target_link_libraries(standard_library PUBLIC project_settings)
set(STANDARD_HEADERS
  <algorithm> <array> <atomic> <charconv> <chrono> <condition_variable> <cstdint> <deque> <expected>
  <filesystem> <fstream> <functional> <map> <memory> <mutex> <optional> <set> <span> <sstream> <string>
  <string_view> <thread> <unordered_map> <utility> <variant> <vector> <fmt/format.h>)
if(CMAKE_BUILD_TYPE STREQUAL Dev)
  list(APPEND STANDARD_HEADERS <cmake/dev_templates.h>)
  add_library(dev_templates OBJECT cmake/dev_templates.cc)
  target_include_directories(dev_templates PRIVATE ${CMAKE_SOURCE_DIR})
  target_compile_options(dev_templates PRIVATE -O2)
  # The linker keeps the first copy of a template, and link options precede a program's own objects.
  target_link_options(project_settings INTERFACE $<$<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>:$<TARGET_OBJECTS:dev_templates>>)
  add_dependencies(project_settings dev_templates)
endif()

# precompiled(<library> <releases> headers...): a precompiled header for REUSE_FROM. The compiler cache hashes only the .sum file,
# which therefore contains the releases of the compiler and the libraries.
function(precompiled library releases)
  target_precompile_headers(${library} PRIVATE ${ARGN})
  set_target_properties(${library} PROPERTIES CXX_COMPILER_LAUNCHER "")  # Clang's has the paths and times of this build
  foreach(extension gch pch)  # of GCC and of Clang
    file(CONFIGURE OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/CMakeFiles/${library}.dir/cmake_pch.hxx.${extension}.sum
         CONTENT "${COMPILER_RELEASE}${releases} ${ARGN}" @ONLY)
  endforeach()
endfunction()
precompiled(standard_library "fmt ${fmt_VERSION}" ${STANDARD_HEADERS})

# unity_sources(<variable> <number> files...): with UNITY, combines `number` files into one translation unit. CMake's own unity builds
# use absolute paths, which prevents cache hits in other clones.
function(unity_sources variable number)
  if(NOT UNITY)
    set(${variable} ${ARGN} PARENT_SCOPE)
    return()
  endif()
  if(WHOLE_DIRECTORIES)
    list(LENGTH ARGN number)
  endif()
  set(parts)
  set(rest ${ARGN})
  while(rest)
    list(SUBLIST rest 0 ${number} files)
    list(REMOVE_ITEM rest ${files})
    list(TRANSFORM files REPLACE "^${CMAKE_SOURCE_DIR}/(.*)$" "#include \"\\1\"")
    list(JOIN files "\n" text)
    list(LENGTH parts count)
    set(part ${CMAKE_CURRENT_BINARY_DIR}/part_${count}.cc)
    file(CONFIGURE OUTPUT ${part} CONTENT "${text}\n" @ONLY)
    list(APPEND parts ${part})
  endwhile()
  set(${variable} ${parts} PARENT_SCOPE)
endfunction()

# module(<name> DEPENDS a b): builds this directory and those below it as one library, or as an interface library if it has only headers.
# NO_UNITY lists files that are compiled separately.
function(module name)
  cmake_parse_arguments(M "" "" "DEPENDS;NO_UNITY" ${ARGN})
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.cc)
  if(sources)
    list(TRANSFORM M_NO_UNITY PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/)
    list(REMOVE_ITEM sources ${M_NO_UNITY} "")
    unity_sources(parts 16 ${sources})
    add_library(${name} STATIC ${parts} ${M_NO_UNITY})
    target_link_libraries(${name} PUBLIC project_settings ${M_DEPENDS})
    target_precompile_headers(${name} REUSE_FROM standard_library)
  else()
    add_library(${name} INTERFACE)
    target_link_libraries(${name} INTERFACE project_settings ${M_DEPENDS})
  endif()
endfunction()

# What both programs are linked with.
add_library(program_settings INTERFACE)
if(STATIC_PROGRAMS)
  target_sources(program_settings INTERFACE ${CMAKE_SOURCE_DIR}/packaging/static_runtime.cc)
  target_link_options(program_settings INTERFACE -static-pie -s LINKER:--gc-sections,-z,relro,-z,now
                      LINKER:--wrap=X509_get_default_cert_file,--wrap=X509_get_default_cert_dir)
  include(cmake/weak_references.cmake)
  link_weak_references(program_settings)
endif()

# Libraries of both programs.
add_subdirectory(src/base)
add_subdirectory(src/nats)
if(CMAKE_BUILD_TYPE STREQUAL Dev)  # tests spend most of their time here, on JSON
  target_compile_options(base PRIVATE -O1)
  target_compile_options(nats PRIVATE -O1)
  set_source_files_properties(src/base/log.cc src/base/process.cc TARGET_DIRECTORY base PROPERTIES COMPILE_OPTIONS -O0)
  set_target_properties(base nats PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)
endif()

# nats-broker, in dependency order.
foreach(directory log net ocsp websocket s2 protocol subjects claims accounts dispatch sessions cluster gateway leaf server monitor system main)
  add_subdirectory(broker/${directory})
endforeach()

# natsctl, in dependency order.
foreach(directory findings rules plan playbook net platform cluster backup probe parity release config clients canary gates discover checks manifests actions run output web commands rehearsal controller cli)
  add_subdirectory(src/${directory})
endforeach()

add_subdirectory(examples/jetstream)
add_subdirectory(packaging)

if(BUILD_TESTING)
  enable_testing()
  add_subdirectory(tests)
endif()
