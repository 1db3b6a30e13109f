module(exec NO_UNITY http_client.cc DEPENDS base nats plan Boost::headers PkgConfig::httplib OpenSSL::SSL ZLIB::ZLIB)

# Embeds the host scripts in the binary; a change reruns CMake.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS launch.sh host_script.sh)
file(READ launch.sh LAUNCH_SCRIPT)
file(READ host_script.sh HOST_SCRIPT)
configure_file(host_script.cc.in ${CMAKE_BINARY_DIR}/generated/exec/host_script.cc @ONLY)
target_sources(exec PRIVATE ${CMAKE_BINARY_DIR}/generated/exec/host_script.cc)
