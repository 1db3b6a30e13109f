# The development builds prefer Clang, which compiles this code faster than GCC. Set CXX to use a different compiler.
find_program(CLANG clang++-22)
if(CLANG AND NOT DEFINED ENV{CXX})
  set(CMAKE_CXX_COMPILER ${CLANG})
  # Clang looks for the C++ library only in /usr, where that of an older GCC may be.
  execute_process(COMMAND g++ -print-libgcc-file-name OUTPUT_VARIABLE libgcc COMMAND_ERROR_IS_FATAL ANY)
  cmake_path(GET libgcc PARENT_PATH gcc)
  cmake_path(NORMAL_PATH gcc)
  set(CMAKE_CXX_FLAGS_INIT --gcc-install-dir=${gcc})
  if(SANITIZE)  # uses the shared library
    set(CMAKE_BUILD_RPATH ${gcc})
  endif()
endif()
