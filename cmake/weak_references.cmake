# GCC's libraries may be built to refer weakly to functions of the C library, such as pthread_create(). A weak reference takes nothing
# from a static archive, so a static program would call a null pointer unless other code happens to need the same function.

# find_symbols(<variable> <archive> <types>): the symbols of these nm(1) types in an archive that the C++ compiler links.
function(find_symbols variable archive types)
  separate_arguments(flags UNIX_COMMAND "${CMAKE_CXX_FLAGS}")
  if(CMAKE_CXX_COMPILER_TARGET)
    list(APPEND flags --target=${CMAKE_CXX_COMPILER_TARGET})
  endif()
  if(CMAKE_SYSROOT)
    list(APPEND flags --sysroot=${CMAKE_SYSROOT})
  endif()
  execute_process(COMMAND ${CMAKE_CXX_COMPILER} ${flags} -print-file-name=${archive}
                  OUTPUT_VARIABLE file OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  execute_process(COMMAND ${CMAKE_NM} --quiet --portability ${file} OUTPUT_VARIABLE table COMMAND_ERROR_IS_FATAL ANY)
  string(REGEX MATCHALL "\n[A-Za-z0-9_]+ [${types}] " symbols "${table}")
  list(TRANSFORM symbols REPLACE "\n([^ ]+) . " "\\1")
  set(${variable} ${symbols} PARENT_SCOPE)
endfunction()

# link_weak_references(<interface target>): links everything of the C library that GCC's libraries refer to weakly.
function(link_weak_references target)
  find_symbols(defined libc.a TWi)
  foreach(archive libstdc++.a libgcc_eh.a libgcc.a)
    find_symbols(wanted ${archive} w)
    list(REMOVE_DUPLICATES wanted)
    foreach(symbol ${wanted})
      if(symbol IN_LIST defined)
        target_link_options(${target} INTERFACE LINKER:--undefined=${symbol})
      endif()
    endforeach()
  endforeach()
endfunction()
