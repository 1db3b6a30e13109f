// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"

#include <filesystem>
#include <string>
#include <string_view>

// Hash functions, implemented with OpenSSL. SHA-256 digests are returned as lowercase hex, the
// format of the `sha256` key in a plan file.
namespace base {

std::string sha256(std::string_view bytes);
Result<std::string> sha256_of_file(const std::filesystem::path& file);

// Returns the raw 32-byte SHA-512/256 digest.
std::string sha512_256(std::string_view bytes);

// Returns the raw 20-byte SHA-1 digest. Use only for the WebSocket handshake, which does not need a
// secure hash.
std::string sha1(std::string_view bytes);

}  // namespace base
