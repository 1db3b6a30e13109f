// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"

#include <string>
#include <string_view>

// Base64 encoding and decoding (RFC 4648).
namespace base {

std::string to_base64(std::string_view bytes);  // with padding

// Encodes with the URL-safe alphabet and no padding, as used by JWTs and their signatures.
std::string to_base64url(std::string_view bytes);

// Decodes standard or URL-safe base64, with or without padding.
Result<std::string> from_base64(std::string_view text);

}  // namespace base
