module(platform DEPENDS base nats findings plan net)

# Embeds the host scripts in the binary; a change reruns CMake.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS host/launch.sh host/program.sh host/host_script.sh)
file(READ host/launch.sh LAUNCH_SCRIPT)
file(READ host/program.sh PROGRAM_SCRIPT)
file(READ host/host_script.sh HOST_SCRIPT)
configure_file(host/host_script.cc.in ${CMAKE_BINARY_DIR}/generated/platform/host_script.cc @ONLY)
target_sources(platform PRIVATE ${CMAKE_BINARY_DIR}/generated/platform/host_script.cc)
