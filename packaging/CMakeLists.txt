# What `cmake --install` installs, in the components natsctl and nats-broker, and how CPack makes packages of them.
include(GNUInstallDirs)
set(broker nats-broker-${BROKER_VERSION})
set(share ${CMAKE_CURRENT_BINARY_DIR}/share)

# Each program describes itself, so its man pages and completions cannot be outdated.
add_custom_command(OUTPUT ${share}/described DEPENDS natsctl ${broker} describe_programs.cmake VERBATIM
  COMMENT "Generating man pages and completions"
  COMMAND ${CMAKE_COMMAND} -DEMULATOR=${CMAKE_CROSSCOMPILING_EMULATOR} -DNATSCTL=$<TARGET_FILE:natsctl> -DBROKER=$<TARGET_FILE:${broker}>
          -DVERSION=${PROJECT_VERSION} -DSHARE=${share} -P ${CMAKE_CURRENT_SOURCE_DIR}/describe_programs.cmake)
add_custom_target(installed_files ALL DEPENDS ${share}/described)

# The licenses of the libraries in the programs. Debian has one file for each package. That of Boost demands no notice.
set(licenses ${FETCHED}/nats.c-${LIBNATS_VERSION}/LICENSE ${CMAKE_CURRENT_SOURCE_DIR}/cpp-httplib.license
             ${CMAKE_CURRENT_SOURCE_DIR}/chart.js.license)
set(names libnats cpp-httplib Chart.js)
if(CMAKE_SYSROOT)
  foreach(package libc6 gcc-12-base libcli11-dev libcrypt1 libfmt9 libsodium23 libspdlog1.10 libssl3 libyaml-cpp0.7 zlib1g)
    list(APPEND licenses ${CMAKE_SYSROOT}/usr/share/doc/${package}/copyright)
    list(APPEND names ${package})
  endforeach()
endif()
set(notices "natsctl and nats-broker contain code of these libraries.\n")
foreach(name license IN ZIP_LISTS names licenses)
  file(READ ${license} text)
  string(APPEND notices "\n======== ${name}\n\n${text}")
endforeach()
write_if_changed(${CMAKE_CURRENT_BINARY_DIR}/THIRD-PARTY "${notices}")

install(TARGETS natsctl COMPONENT natsctl)
install(TARGETS ${broker} COMPONENT nats-broker)
foreach(program natsctl nats-broker)
  install(DIRECTORY ${share}/${program}/ TYPE DATA COMPONENT ${program})
  install(FILES ../LICENSE ${CMAKE_CURRENT_BINARY_DIR}/THIRD-PARTY DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/${program} COMPONENT ${program})
endforeach()

# The packages declare no dependencies, which is true only for the static programs.
if(NOT STATIC_PROGRAMS)
  return()
endif()

set(CPACK_GENERATOR DEB RPM)
set(CPACK_PACKAGE_CONTACT "natsctl maintainers <natsctl@example.org>" CACHE STRING "the maintainer of the packages")
set(CPACK_PACKAGE_VENDOR "natsctl maintainers")
set(CPACK_RESOURCE_FILE_LICENSE ${CMAKE_SOURCE_DIR}/LICENSE)
set(CPACK_PRE_BUILD_SCRIPTS ${CMAKE_CURRENT_SOURCE_DIR}/complete_package.cmake)
set(CPACK_VERBATIM_VARIABLES ON)

set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_ARCHITECTURE ${ARCHITECTURE})
set(CPACK_DEBIAN_PACKAGE_SECTION admin)
set(CPACK_DEBIAN_PACKAGE_RECOMMENDS ca-certificates)
set(CPACK_DEBIAN_NATSCTL_PACKAGE_SUGGESTS "openssh-client, kubectl")
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_DEBIAN_NATS-BROKER_PACKAGE_CONTROL_EXTRA conffiles postinst prerm postrm)
list(TRANSFORM CPACK_DEBIAN_NATS-BROKER_PACKAGE_CONTROL_EXTRA PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/nats-broker/deb/)

set(CPACK_RPM_COMPONENT_INSTALL ON)
set(CPACK_RPM_FILE_NAME RPM-DEFAULT)
set(CPACK_RPM_PACKAGE_ARCHITECTURE ${CMAKE_SYSTEM_PROCESSOR})
set(CPACK_RPM_PACKAGE_LICENSE Apache-2.0)
set(CPACK_RPM_PACKAGE_GROUP Applications/System)
set(CPACK_RPM_PACKAGE_RELOCATABLE OFF)
set(CPACK_PACKAGE_RELOCATABLE OFF)
set(CPACK_RPM_PACKAGE_AUTOREQPROV no)
set(CPACK_RPM_NATS-BROKER_USER_FILELIST "%config(noreplace) /etc/nats-broker.conf")
set(CPACK_RPM_NATS-BROKER_POST_INSTALL_SCRIPT_FILE ${CMAKE_CURRENT_SOURCE_DIR}/nats-broker/rpm/post)
set(CPACK_RPM_NATS-BROKER_PRE_UNINSTALL_SCRIPT_FILE ${CMAKE_CURRENT_SOURCE_DIR}/nats-broker/rpm/preun)
set(CPACK_RPM_NATS-BROKER_POST_UNINSTALL_SCRIPT_FILE ${CMAKE_CURRENT_SOURCE_DIR}/nats-broker/rpm/post)
set(CPACK_RPM_EXCLUDE_FROM_AUTO_FILELIST_ADDITION /usr/share/man /usr/share/man/man1 /usr/lib/systemd /usr/lib/systemd/system
    /usr/share/bash-completion /usr/share/bash-completion/completions /usr/share/zsh /usr/share/zsh/site-functions
    /usr/share/fish /usr/share/fish/vendor_completions.d)
# rpmbuild leaves the files alone, and records neither this host nor the time.
set(CPACK_RPM_SPEC_MORE_DEFINE [[
%define __os_install_post %{nil}
%define _build_id_links none
%define _buildhost reproducible
%define use_source_date_epoch_as_buildtime 1
%define clamp_mtime_to_source_date_epoch 1]])

# package(<name> <summary> <description>)
macro(package name summary description)
  string(TOUPPER ${name} component)
  set(CPACK_DEBIAN_${component}_PACKAGE_NAME ${name})
  set(CPACK_DEBIAN_${component}_DESCRIPTION "${summary}\n${description}")
  set(CPACK_RPM_${component}_PACKAGE_NAME ${name})
  set(CPACK_RPM_${component}_PACKAGE_SUMMARY ${summary})
  set(CPACK_RPM_${component}_PACKAGE_DESCRIPTION "${description}")
endmacro()
package(natsctl "rolling upgrades of NATS clusters" [[
natsctl upgrades NATS clusters while they keep serving clients. The servers
may be processes, systemd services behind ssh, containers or Kubernetes Pods.]])
package(nats-broker "core NATS server that is compatible with nats-server" [[
nats-broker speaks the protocol and reads the configuration of nats-server.
It has no JetStream. Its systemd unit is installed, but not enabled.]])
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "")
include(CPack)
