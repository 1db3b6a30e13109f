// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/digest.h"
#include "base/text.h"

#include <string>
#include <string_view>

namespace base {

// Encodes an untrusted name, such as an account or stream name, as a single path component. The
// result is never hidden, "." or "..", and is short enough to take a prefix or an extension.
// Different names give different results. Ordinary names such as "ORDERS" and "$G" are unchanged.
inline std::string to_file_name(std::string_view name) {
  constexpr std::size_t kMaxLength = 128;
  auto encoded = url_encode(name, "$");
  if (encoded.starts_with('.')) encoded.replace(0, 1, "%2E");
  return encoded.size() <= kMaxLength ? encoded : encoded.substr(0, kMaxLength) + sha256(name);
}

}  // namespace base
