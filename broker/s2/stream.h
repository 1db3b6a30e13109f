// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/s2_block.h"
#include "base/s2_reader.h"
#include "broker/net/chunk.h"

#include <span>
#include <string>
#include <vector>

#include <sys/uio.h>

// Writes the S2 stream format of base/s2_reader.h. Not thread-safe.
namespace broker {

enum class S2Level : std::uint8_t { uncompressed, compressed };

class S2Writer {
 public:
  explicit S2Writer(S2Level level) : level_(level) {}

  // Appends `pieces` as complete chunks, which the peer can decode without further data.
  void write(std::span<const iovec> pieces, Chunk& out);

 private:
  void write_block(std::string_view bytes, Chunk& out);

  const S2Level level_;
  bool has_written_identifier_ = false;
};

}  // namespace broker
