configure_file(build_info.h.in ${CMAKE_BINARY_DIR}/generated/base/build_info.h)
module(base NO_UNITY crc32c.cc fmt.cc highway_hash.cc log.cc process.cc s2_block.cc s2_reader.cc DEPENDS Boost::headers ${LIBRARY_yaml-cpp} ${LIBRARY_sodium} OpenSSL::Crypto)
target_compile_definitions(base PRIVATE SPDLOG_FMT_EXTERNAL BOOST_PROCESS_USE_STD_FS)
