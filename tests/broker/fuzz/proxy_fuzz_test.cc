// SPDX-License-Identifier: Apache-2.0
#include "broker/net/proxy_header.h"
#include "tests/broker/fuzz/fuzz.h"

#include <algorithm>
#include <memory>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

// Uses a heap block of the exact size, so that a sanitizer detects reads beyond it.
broker::ProxyHeader read(std::string_view bytes) {
  const auto block = std::make_unique<char[]>(bytes.size());
  std::copy(bytes.begin(), bytes.end(), block.get());
  return broker::read_proxy_header({block.get(), bytes.size()});
}

std::string shown(const broker::ProxyHeader& header) {
  return fmt::format("{} {} {} {}",
                     static_cast<int>(header.kind),
                     header.bytes,
                     header.client ? to_string(*header.client) : "-",
                     header.error);
}

}  // namespace

TEST_SUITE("fuzz: proxies") {
  TEST_CASE("a complete PROXY header parses identically with any further bytes") {
    const std::string begin("\r\n\r\n\0\r\nQUIT\n", 12);
    const std::string six(36, '\x01');
    const fuzz::Target target{
        "proxy-header",
        {"PROXY TCP4 192.0.2.7 192.0.2.1 50000 4222\r\nPING\r\n",
         "PROXY TCP6 2001:db8::7 ::1 50000 4222\r\n",
         "PROXY UNKNOWN\r\n",
         begin + std::string("\x21\x11\0\x0c\xc0\0\x02\x08\xc0\0\x02\x01\xc3\x50\x10\x7e", 16),
         begin + std::string("\x21\x21\0\x24", 4) + six,
         begin + std::string("\x20\0\0\0", 4) + "PING\r\n"},
        {"PROXY ", "\r\n", " ", "::", "TCP4", "65536", "-1", std::string(1, '\0'), "\xff", "\x21"}};
    fuzz::run_short(target, [&](std::string_view input) {
      const std::string whole = shown(read(input));
      for (std::size_t size = 0; size <= std::min<std::size_t>(input.size(), 120); ++size) {
        const auto part = read(input.substr(0, size));
        if (part.kind == broker::ProxyHeader::Kind::incomplete) continue;
        if (shown(part) != whole) FAIL("at first " << shown(part) << ", then " << whole);
        CHECK(part.bytes <= size);
      }
    });
  }
}
