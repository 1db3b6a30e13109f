module(platform DEPENDS base nats findings plan net ZLIB::ZLIB)

# Embeds the host scripts in the binary; a change reruns CMake.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS host/launch.sh host/sudo.sh host/privileges.sh host/unit_binary.sh host/restart.sh host/files.sh host/host_script.sh host/record.sh)
file(READ host/launch.sh LAUNCH_SCRIPT)
file(READ host/sudo.sh SUDO_SCRIPT)
file(READ host/privileges.sh PRIVILEGES_SCRIPT)
file(READ host/unit_binary.sh UNIT_BINARY_SCRIPT)
file(READ host/restart.sh RESTART_SCRIPT)
file(READ host/files.sh FILES_SCRIPT)
file(READ host/host_script.sh HOST_SCRIPT)
file(READ host/record.sh RECORD_SCRIPT)
# The script is sent with every call, so strip its comments and indentation.
foreach(part LAUNCH_SCRIPT SUDO_SCRIPT PRIVILEGES_SCRIPT UNIT_BINARY_SCRIPT RESTART_SCRIPT FILES_SCRIPT HOST_SCRIPT RECORD_SCRIPT)
  string(REGEX REPLACE "\n *# [^\n]*" "" ${part} "\n${${part}}")
  string(REGEX REPLACE "\n +" "\n" ${part} "${${part}}")
endforeach()
configure_file(host/host_script.cc.in ${CMAKE_BINARY_DIR}/generated/platform/host_script.cc @ONLY)
target_sources(platform PRIVATE ${CMAKE_BINARY_DIR}/generated/platform/host_script.cc)

set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS container/restart.sh)
file(READ container/restart.sh CONTAINER_RESTART_SCRIPT)
configure_file(container/restart_script.cc.in ${CMAKE_BINARY_DIR}/generated/platform/restart_script.cc @ONLY)
target_sources(platform PRIVATE ${CMAKE_BINARY_DIR}/generated/platform/restart_script.cc)
