// SPDX-License-Identifier: Apache-2.0
#include "tests/support/delaying_proxy.h"

#include "tests/support/wire.h"

#include <chrono>

#include <doctest/doctest.h>

TEST_CASE("the delaying proxy adds one round trip to connecting and one to each response") {
  constexpr std::chrono::milliseconds kRoundTrip(100);
  support::WireListener listener;
  const support::DelayingProxy proxy({"127.0.0.1", listener.port()}, kRoundTrip);
  const auto began = std::chrono::steady_clock::now();
  support::Wire client(proxy.port());
  client.send_bytes("question\r\n");
  {
    auto server = listener.accept(std::chrono::seconds(10));
    CHECK(server.line() == "question");
    server.send_bytes("answer");
  }
  CHECK(client.rest() == "answer");
  CHECK(std::chrono::steady_clock::now() - began >= 2 * kRoundTrip);
}
