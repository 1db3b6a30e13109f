add_executable(demo-orders EXCLUDE_FROM_ALL orders.cc)
target_link_libraries(demo-orders PRIVATE project_settings libnats net)
target_link_options(demo-orders PRIVATE LINKER:--undefined=nats_Dial)  # see cmake/patches/libnats-dialer.patch
set_target_properties(demo-orders PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
