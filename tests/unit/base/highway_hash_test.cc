// SPDX-License-Identifier: Apache-2.0
#include "base/highway_hash.h"

#include <numeric>
#include <string>

#include <doctest/doctest.h>

namespace {

// Hashes the bytes 0, 1, 2, … in pieces, with the key of the reference implementation's tests.
std::uint64_t hash_counting_bytes(std::size_t size, std::size_t piece) {
  std::array<unsigned char, base::HighwayHash::kKeyBytes> key{};
  std::ranges::iota(key, static_cast<unsigned char>(0));
  std::string bytes(size, '\0');
  std::ranges::iota(bytes, '\0');
  base::HighwayHash hash(key);
  for (std::size_t at = 0; at < size; at += piece)
    hash.add(std::string_view(bytes).substr(at, piece));
  return hash.finish();
}

}  // namespace

TEST_SUITE("highway hash") {
  TEST_CASE("it has the values of the reference implementation") {
    CHECK(hash_counting_bytes(0, 1) == 0x907A56DE22C26E53);
    CHECK(hash_counting_bytes(1, 1) == 0x7EAB43AAC7CDDD78);
  }

  TEST_CASE("it does not depend on how the input is split") {
    for (std::size_t piece = 1; piece < 100; ++piece)
      CHECK(hash_counting_bytes(100, piece) == hash_counting_bytes(100, 100));
  }
}
