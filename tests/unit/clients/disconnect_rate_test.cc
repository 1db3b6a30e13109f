// SPDX-License-Identifier: Apache-2.0
#include "clients/disconnect_rate.h"

#include <doctest/doctest.h>

TEST_SUITE("clients: disconnect rate") {
  TEST_CASE("the rate grows to its limit, and a backlog pauses and halves it") {
    clients::DisconnectRate rate(4, 200);
    CHECK(rate.next(false) == 2);
    for (int i = 0; i < 100; ++i)
      CHECK(rate.next(false) <= 100);
    CHECK(rate.next(false) == 100);
    CHECK(rate.next(true) == 0);
    CHECK(rate.next(true) == 0);
    CHECK(rate.next(false) == 50);
  }

  TEST_CASE("only recent connections that are slow to authenticate are a backlog") {
    const auto has_backlog = [](int age_ms, const std::string& account) {
      nats::Connz connz;
      connz.connections.assign(
          10, {.start = connz.now - std::chrono::milliseconds(age_ms), .account = account});
      return clients::has_authentication_backlog(connz);
    };
    CHECK(has_backlog(1000, ""));
    CHECK_FALSE(has_backlog(1000, "APP"));
    CHECK_FALSE(has_backlog(100, ""));
    CHECK_FALSE(has_backlog(60'000, ""));
  }

  TEST_CASE("a batch settles without waiting for its slowest clients") {
    clients::ReconnectWindow window(10'000);
    window.update(1000, 9000);
    CHECK(window.is_open());
    CHECK_FALSE(window.has_settled());
    window.update(0, 9950);
    CHECK(window.has_settled());
  }

  TEST_CASE("disconnects stop once clients are overdue, and continue if they reconnect") {
    clients::ReconnectWindow window(10'000);
    window.update(1000, 9000);
    for (int i = 0; i < 11; ++i)
      window.update(0, 9500);
    CHECK_FALSE(window.is_open());
    CHECK(window.is_stalled());
    window.update(0, 10'000);
    CHECK(window.is_open());
    CHECK_FALSE(window.is_stalled());
  }
}
