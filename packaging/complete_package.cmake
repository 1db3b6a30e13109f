# CPack runs this before it packs. It adds what only packages have, and follows the conventions of Debian in a .deb.
set(here ${CMAKE_CURRENT_LIST_DIR})

function(add_file source destination)
  file(READ ${here}/${source} text)
  file(WRITE ${destination} "${text}")
endfunction()

foreach(program natsctl nats-broker)
  set(root ${CPACK_TEMPORARY_DIRECTORY}/${program})
  set(share ${root}/usr/share)
  file(GLOB compressed ${share}/man/man1/*.1)

  if(program STREQUAL nats-broker)
    add_file(nats-broker/nats-broker.service ${root}/usr/lib/systemd/system/nats-broker.service)
    add_file(nats-broker/nats-broker.conf ${root}/etc/nats-broker.conf)
  endif()

  if(CPACK_GENERATOR STREQUAL DEB)
    file(RENAME ${share}/zsh/site-functions ${share}/zsh/vendor-completions)
    add_file(copyright ${share}/doc/${program}/copyright)
    add_file(lintian-overrides ${share}/lintian/overrides/${program})
    string(TIMESTAMP date "%a, %d %b %Y %H:%M:%S +0000" UTC)  # of $SOURCE_DATE_EPOCH
    file(WRITE ${share}/doc/${program}/changelog
         "${program} (${CPACK_PACKAGE_VERSION}) unstable; urgency=medium\n\n  * See CHANGELOG.md in the source.\n\n"
         " -- ${CPACK_PACKAGE_CONTACT}  ${date}\n")
    list(APPEND compressed ${share}/doc/${program}/changelog)
  endif()

  execute_process(COMMAND gzip -9n ${compressed} COMMAND_ERROR_IS_FATAL ANY)
  # rpmbuild gives the time of the commit only to files that are newer than it.
  file(GLOB_RECURSE files ${root}/*)
  file(TOUCH_NOCREATE ${files})
endforeach()
