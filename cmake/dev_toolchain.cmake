# The development build prefers Clang, which compiles this code faster than GCC. Set CXX to use a different compiler.
if(NOT DEFINED ENV{CXX})
  find_program(CMAKE_CXX_COMPILER NAMES clang++-16 clang++-17 clang++-18 clang++-19 c++)
endif()
