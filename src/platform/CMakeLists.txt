module(platform DEPENDS base nats findings plan net ZLIB::ZLIB)

# Embeds the host scripts in the binary; a change reruns CMake.
foreach(part root record sudo enter types channel launch privileges record_owner unit_binary restart files host_script)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS host/${part}.sh)
  file(READ host/${part}.sh text)
  # The script is sent with every call, so strip its comments and indentation.
  string(REGEX REPLACE "\n *#( [^\n]*|\n# [^\n]*)" "" text "\n${text}")
  string(REGEX REPLACE "\n +" "\n" text "${text}")
  string(STRIP "${text}" ${part}_sh)
endforeach()
configure_file(host/host_script.cc.in ${CMAKE_BINARY_DIR}/generated/platform/host_script.cc @ONLY)
target_sources(platform PRIVATE ${CMAKE_BINARY_DIR}/generated/platform/host_script.cc)

set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS container/restart.sh)
file(READ container/restart.sh CONTAINER_RESTART_SCRIPT)
configure_file(container/restart_script.cc.in ${CMAKE_BINARY_DIR}/generated/platform/restart_script.cc @ONLY)
target_sources(platform PRIVATE ${CMAKE_BINARY_DIR}/generated/platform/restart_script.cc)
