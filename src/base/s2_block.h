// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"

#include <cstddef>
#include <string_view>
#include <vector>

// Compresses and decompresses individual S2 blocks. S2 extends the Snappy format with copies that
// reuse the previous offset.
// Source: github.com/klauspost/compress/s2 (README), google/snappy format_description.txt
namespace base {

inline constexpr std::size_t kMaxBlockBytes = 64 * 1024;  // max uncompressed size of written blocks

// Compresses at most kMaxBlockBytes and appends the block to `out`. The result is also a valid
// Snappy block.
void compress_block(std::string_view bytes, std::vector<char>& out);

// Decompresses a block into `out`, replacing its content. Fails if the block is invalid or its
// content exceeds `max_bytes` bytes.
Result<void> decompress_block(std::string_view block,
                              std::size_t max_bytes,
                              std::vector<char>& out);

}  // namespace base
