// SPDX-License-Identifier: Apache-2.0

// An expensive operation of one client must not delay other clients until it completes.
#include "tests/support/server_process.h"
#include "tests/support/wire.h"

#include <chrono>

#include <doctest/doctest.h>

using support::Release;
using support::ServerProcess;
using support::Wire;
using namespace std::chrono_literals;

namespace {

// Wildcard filters that must all be compared with "a.a. ... .a.x", and none of which matches.
constexpr unsigned kTokens = 13;

std::string overlapping_wildcards() {
  std::string lines;
  for (unsigned each = 0; each < 1U << kTokens; ++each) {
    std::string subject;
    for (unsigned token = 0; token < kTokens; ++token)
      subject += (each >> token & 1U) != 0 ? "*." : "a.";
    lines += "SUB " + subject + "z " + std::to_string(each) + "\r\n";
  }
  return lines;
}

std::string slow_messages(int count) {
  std::string subject;
  for (unsigned token = 0; token < kTokens; ++token)
    subject += "a.";
  std::string lines;
  for (int i = 0; i < count; ++i)
    lines += "PUB " + subject + std::to_string(i) + " 0\r\n\r\n";
  return lines;
}

void others_are_served(const Release& release) {
  const ServerProcess server({.release = release, .processors = 1});
  Wire listener = Wire::client(server.port());
  listener.send_bytes(overlapping_wildcards());
  listener.sync();
  Wire busy = Wire::client(server.port());
  busy.sync();
  Wire other = Wire::client(server.port());
  other.sync();
  busy.send_bytes(slow_messages(800) + "PING\r\n");
  for (int answer = 0; answer < 10; ++answer)
    other.sync();
  const auto read_pong = [&] {
    while (busy.next(0ms) != "PONG")
      continue;
  };
  // The expensive messages are still being processed.
  CHECK_THROWS_AS(read_pong(), support::WireError);
}

}  // namespace

TEST_SUITE("protocol: fairness") {
  TEST_CASE("other clients are served while one client's messages are expensive to route") {
    others_are_served(Release::broker());
    others_are_served(Release::real("2.10"));
  }
}
