# The toolchain of `make dist`: Clang with the libraries of Debian 12 for ARCHITECTURE (amd64 or arm64) in CMAKE_SYSROOT, and those of GCC in
# GCC_RUNTIME. Nothing comes from the host's own libraries, so both architectures are built in the same way.
list(APPEND CMAKE_TRY_COMPILE_PLATFORM_VARIABLES ARCHITECTURE GCC_RUNTIME)
set(CMAKE_SYSTEM_NAME Linux)
string(REPLACE amd64 x86_64 CMAKE_SYSTEM_PROCESSOR ${ARCHITECTURE})
string(REPLACE arm64 aarch64 CMAKE_SYSTEM_PROCESSOR ${CMAKE_SYSTEM_PROCESSOR})
if(NOT CMAKE_SYSTEM_PROCESSOR STREQUAL CMAKE_HOST_SYSTEM_PROCESSOR)
  set(CMAKE_CROSSCOMPILING_EMULATOR qemu-${CMAKE_SYSTEM_PROCESSOR}-static)
endif()

set(CMAKE_C_COMPILER clang-22)
set(CMAKE_CXX_COMPILER clang++-22)
foreach(language C CXX)
  set(CMAKE_${language}_COMPILER_TARGET ${CMAKE_SYSTEM_PROCESSOR}-linux-gnu)
  set(CMAKE_${language}_FLAGS_INIT
      "--gcc-install-dir=${GCC_RUNTIME} -fstack-protector-strong -D_FORTIFY_SOURCE=2 -ffunction-sections -fdata-sections")
endforeach()
string(APPEND CMAKE_CXX_FLAGS_INIT " -fpch-instantiate-templates")
set(CMAKE_EXE_LINKER_FLAGS_INIT "-fuse-ld=lld")

set(CMAKE_FIND_ROOT_PATH_MODE_PROGRAM NEVER)
foreach(kind LIBRARY INCLUDE PACKAGE)
  set(CMAKE_FIND_ROOT_PATH_MODE_${kind} ONLY)
endforeach()
