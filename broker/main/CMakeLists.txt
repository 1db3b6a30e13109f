# The command line is a library so that tests can link it.
add_library(broker_main STATIC flags.cc program.cc signal_command.cc usage.cc)
target_link_libraries(broker_main PUBLIC project_settings broker_server broker_monitor broker_system)
target_precompile_headers(broker_main REUSE_FROM standard_library)

# For PORTABLE_BROKER. Not every system has these archives. Since Debian 13, OpenSSL compresses with zlib and zstd.
foreach(library ssl crypto zstd)
  find_library(STATIC_${library} lib${library}.a)
endforeach()

# nats-broker, once for each release, laid out as releases/VERSION/nats-broker. Both are made of the
# same libraries and differ in the version they report.
foreach(version ${BROKER_VERSION} ${BROKER_NEXT_VERSION})
  set(target nats-broker-${version})
  add_executable(${target} main.cc)
  target_link_libraries(${target} PRIVATE broker_main program_settings)
  target_compile_definitions(${target} PRIVATE BROKER_RELEASE="${version}")
  if(PORTABLE_BROKER AND STATIC_ssl AND STATIC_crypto)
    target_link_libraries(${target} PRIVATE ${STATIC_ssl} ${STATIC_crypto} ${LIBRARY_z} $<$<BOOL:${STATIC_zstd}>:${STATIC_zstd}>)
    target_link_options(${target} PRIVATE LINKER:--as-needed)
  endif()
  set_target_properties(${target} PROPERTIES OUTPUT_NAME nats-broker
    RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/releases/${version})
endforeach()
# Not named nats-broker: Ninja calls the first program by that name.
add_custom_target(brokers DEPENDS nats-broker-${BROKER_VERSION} nats-broker-${BROKER_NEXT_VERSION})
