// SPDX-License-Identifier: Apache-2.0
#include "platform/gunzip.h"

#define ZLIB_CONST
#include <zlib.h>

namespace platform {

std::string gunzip(const std::string& archive, std::size_t max_size) {
  constexpr int kGzipFormat = 16;
  z_stream stream{};
  stream.next_in = reinterpret_cast<const Bytef*>(archive.data());
  stream.avail_in = static_cast<uInt>(archive.size());
  std::string text;
  std::string buffer(256 * 1024, '\0');
  int status = inflateInit2(&stream, MAX_WBITS + kGzipFormat);
  while (status == Z_OK && text.size() <= max_size) {
    stream.next_out = reinterpret_cast<Bytef*>(buffer.data());
    stream.avail_out = static_cast<uInt>(buffer.size());
    status = ::inflate(&stream, Z_NO_FLUSH);
    text.append(buffer, 0, buffer.size() - stream.avail_out);
  }
  ::inflateEnd(&stream);
  if (status != Z_STREAM_END) return {};
  return text;
}

}  // namespace platform
