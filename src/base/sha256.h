// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstddef>
#include <string>
#include <string_view>

namespace base {

// The SHA-256 digest of data that arrives in pieces. A copy continues independently.
class Sha256 {
 public:
  Sha256();

  void add(std::string_view bytes);

  // Return the digest of all that was added so far.
  std::array<unsigned char, 32> bytes() const;
  std::string hex() const;

 private:
  alignas(8) std::array<std::byte, 112> state_{};  // OpenSSL's SHA256_CTX
};

}  // namespace base
