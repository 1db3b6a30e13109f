// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace base {

// The 64-bit HighwayHash, which nats-server uses for the checksums in its file store. Copying an
// unused object is cheaper than constructing one.
// Source: github.com/google/highwayhash, c/highwayhash.c
class HighwayHash {
 public:
  static constexpr std::size_t kKeyBytes = 32;

  explicit HighwayHash(const std::array<unsigned char, kKeyBytes>& key);

  void add(std::string_view bytes);

  // Returns the hash of all that was added. The object must not be used afterwards.
  std::uint64_t finish();

 private:
  using Lanes = std::array<std::uint64_t, 4>;
  using Packet = std::array<char, sizeof(Lanes)>;

  struct State {
    Lanes v0{};
    Lanes v1{};
    Lanes mul0 = {0xdbe6d5d5fe4cce2f, 0xa4093822299f31d0, 0x13198a2e03707344, 0x243f6a8885a308d3};
    Lanes mul1 = {0x3bd39e10cb0ef593, 0xc0acf169b5f18a8c, 0xbe5466cf34e90c6c, 0x452821e638d01377};
  };

  void update(std::string_view packets);  // whole ones only
  void update_with_remainder();

  State state_;
  Packet pending_{};
  std::size_t pending_bytes_ = 0;
};

}  // namespace base
