// SPDX-License-Identifier: Apache-2.0
#include "clients/traffic_pause.h"

#include <doctest/doctest.h>

using namespace std::chrono_literals;

TEST_SUITE("clients: pauses in traffic") {
  TEST_CASE("a disconnect falls into the first third of a pause, whatever the latency") {
    for (auto idle = 0us; idle < 30ms; idle += 130us) {
      const auto delay = clients::delay_until_pause(5ms, idle);
      CHECK(delay >= 0ms);
      CHECK(delay < 5ms);
      CHECK((idle + delay) % 5ms > 0ms);
      CHECK((idle + delay) % 5ms < 5000us / 3);
    }
  }

  TEST_CASE("a slow client is not disconnected while it handles a message, or when one is due") {
    // A message every 200 ms, whose acks and pull requests make the mean interval shorter.
    const auto is_safe = [](auto idle) { return clients::is_between_messages(182ms, idle, 2ms); };
    CHECK_FALSE(is_safe(1ms));
    CHECK(is_safe(20ms));
    CHECK(is_safe(120ms));
    CHECK_FALSE(is_safe(170ms));
    CHECK_FALSE(is_safe(196ms));
  }

  TEST_CASE("nothing waits for a client that has fallen silent, or for a distant server") {
    CHECK(clients::is_between_messages(200ms, 400ms, 2ms));
    CHECK(clients::is_between_messages(200ms, 190ms, 150ms));
  }

  TEST_CASE("a disconnect is delayed only for clients whose traffic has frequent pauses") {
    const auto interval_of = [](int sent, int received) {
      return clients::message_interval(
          {.last_activity = base::WallTime(10s), .in_msgs = sent, .out_msgs = received});
    };
    CHECK(interval_of(0, 2000) == 5ms);
    CHECK(interval_of(200, 200) == 50ms);
    CHECK_FALSE(interval_of(0, 0));
    CHECK(interval_of(55, 50) == 10000000000ns / 55);
    CHECK_FALSE(interval_of(9, 0));
    CHECK_FALSE(interval_of(0, 1000000));
  }

  TEST_CASE("only clients that miss messages during a TLS handshake need time to reconnect") {
    const auto is_busy = [](const std::string& tls, int sent, int received) {
      return clients::is_busy_tls_subscriber({.last_activity = base::WallTime(10s),
                                              .in_msgs = sent,
                                              .out_msgs = received,
                                              .tls_version = tls});
    };
    CHECK(is_busy("1.3", 0, 2000));
    CHECK(is_busy("1.3", 0, 1000000));
    CHECK_FALSE(is_busy("", 0, 2000));
    CHECK_FALSE(is_busy("1.3", 2000, 0));
    CHECK_FALSE(is_busy("1.3", 0, 10));
  }
}
