// SPDX-License-Identifier: Apache-2.0
#include "platform/gunzip.h"

#define ZLIB_CONST
#include <zlib.h>

namespace platform {

base::Result<std::string> gunzip(const std::string& archive, const base::limits::Limit& limit) {
  constexpr int kGzipFormat = 16;
  z_stream stream{};
  stream.next_in = reinterpret_cast<const Bytef*>(archive.data());
  stream.avail_in = static_cast<uInt>(archive.size());
  std::string text;
  std::string buffer(256 * 1024, '\0');
  int status = inflateInit2(&stream, MAX_WBITS + kGzipFormat);
  bool fits = true;
  while (status == Z_OK && fits) {
    stream.next_out = reinterpret_cast<Bytef*>(buffer.data());
    stream.avail_out = static_cast<uInt>(buffer.size());
    status = ::inflate(&stream, Z_NO_FLUSH);
    const auto size = buffer.size() - stream.avail_out;
    fits = text.size() + size <= limit.value;
    if (fits) text.append(buffer, 0, size);
  }
  ::inflateEnd(&stream);
  if (!fits)
    return base::Error(base::ErrorCode::invalid,
                       "the archive unpacks to more than " + limit.text());
  if (status != Z_STREAM_END)
    return base::Error(base::ErrorCode::invalid, "the archive is damaged; copy it again");
  return text;
}

}  // namespace platform
