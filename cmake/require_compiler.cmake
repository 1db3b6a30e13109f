# Stops with a remedy if the compiler is too old, before the build fails somewhere in a header.
include(CheckCXXSourceCompiles)
check_cxx_source_compiles([[
  #include <version>
  static_assert(_GLIBCXX_RELEASE >= 16);
  int main() {}
]] HAS_GCC_16_LIBRARY)
if(NOT HAS_GCC_16_LIBRARY)
  unset(HAS_GCC_16_LIBRARY CACHE)
  message(FATAL_ERROR "${CMAKE_CXX_COMPILER} does not use the C++ library of GCC 16 or later. Put GCC 16 first in your PATH, delete "
                      "${CMAKE_BINARY_DIR}, and build again. See docs/building.md.")
endif()
