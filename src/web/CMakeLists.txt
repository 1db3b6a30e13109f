module(web DEPENDS base findings plan playbook cluster probe run output NO_UNITY http_server.cc)
target_link_libraries(web PRIVATE httplib OpenSSL::SSL)

# Embeds the files of the page in the binary; a change reruns CMake.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS page/body.html page/style.css page/render.js page/charts.js)
file(READ page/body.html BODY)
file(READ page/style.css STYLE)
file(READ page/charts.js CHARTS_SCRIPT)
file(READ page/render.js RENDER_SCRIPT)
file(READ ${CHART_JS} CHART_LIBRARY)
configure_file(page_files.cc.in ${CMAKE_BINARY_DIR}/generated/web/page_files.cc @ONLY)
target_sources(web PRIVATE ${CMAKE_BINARY_DIR}/generated/web/page_files.cc)
