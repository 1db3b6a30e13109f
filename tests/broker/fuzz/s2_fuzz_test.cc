// SPDX-License-Identifier: Apache-2.0
#include "broker/s2/stream.h"
#include "tests/broker/fuzz/fuzz.h"

#include <memory>

#include <doctest/doctest.h>

namespace {

std::string streamed(const std::string& text, broker::S2Level level) {
  broker::S2Writer writer(level);
  broker::Chunk out;
  const iovec piece{const_cast<char*>(text.data()), text.size()};
  writer.write({&piece, 1}, out);
  return std::string(out.view());
}

// Decodes the input in pieces of at most this size.
std::string received(std::string_view bytes, std::size_t max_bytes, std::size_t room_size) {
  base::S2Reader reader;
  std::string text;
  const auto room = std::make_unique<char[]>(room_size);
  while (!bytes.empty()) {
    // A heap block of the exact size, so that a sanitizer detects reads beyond it.
    const auto size = std::min(max_bytes, bytes.size());
    const auto block = std::make_unique<char[]>(size);
    std::copy_n(bytes.begin(), size, block.get());
    bytes.remove_prefix(size);
    std::span<char> input(block.get(), size);
    while (true) {
      const auto got = reader.read(input, {room.get(), room_size});
      if (!got) return text + "!" + got.error().what;
      if (*got == 0) break;
      text.append(room.get(), *got);
    }
  }
  return text;
}

}  // namespace

TEST_SUITE("fuzz: S2") {
  TEST_CASE("an S2 stream decodes identically for any split, or fails") {
    const std::string text = "RMSG $G orders.eu 5\r\nhello\r\nRMSG $G orders.eu 5\r\nhello\r\n";
    const fuzz::Target target{"s2",
                              {streamed(text + text + text, broker::S2Level::compressed),
                               streamed(text, broker::S2Level::uncompressed),
                               streamed(std::string(300, 'a'), broker::S2Level::compressed)},
                              {std::string("\xff\x06\x00\x00S2sTwO", 10),
                               std::string(4, '\0'),
                               "\x01",
                               "\xfe",
                               "\x15",
                               "\xff\xff\xff"}};
    fuzz::run_short(target, [&](std::string_view input) {
      const auto whole = received(input, input.size() + 1, 100'000);
      const auto pieces = received(input, 3, 5);
      // Data before the invalid part is delivered as far as it was decoded.
      const auto damaged = [](const std::string& result) {
        return result.find("!s2: ") != std::string::npos;
      };
      if (pieces != whole && !(damaged(whole) && damaged(pieces)))
        FAIL("says\n" << whole << "\nin pieces\n" << pieces);
    });
  }

  TEST_CASE("an S2 block decodes or is rejected") {
    std::vector<char> block;
    base::compress_block("hello hello hello hello hello hello!", block);
    const fuzz::Target target{"s2-block",
                              {std::string(block.begin(), block.end())},
                              {"\x01", std::string("\x15\x00\xff", 3), "\xf0", "\xfe", "\x03"}};
    fuzz::run_short(target, [](std::string_view input) {
      const auto exact = std::make_unique<char[]>(input.size());
      std::copy(input.begin(), input.end(), exact.get());
      std::vector<char> out;
      const auto done = base::decompress_block({exact.get(), input.size()}, 65536, out);
      if (done && out.size() > 65536) FAIL("more than it may be");
    });
  }
}
