// SPDX-License-Identifier: Apache-2.0
#include "tests/support/eventually.h"
#include "tests/support/server_process.h"
#include "tests/support/wire.h"

#include <fstream>

#include <doctest/doctest.h>

using support::ServerProcess;
using support::ServerSettings;
using support::Wire;

namespace {

constexpr long kMiB = 1024;  // in KiB, the kernel's unit

// A sanitizer delays the release of memory to detect use after free.
#ifdef SANITIZED
constexpr bool kFreedIsKept = true;
#else
constexpr bool kFreedIsKept = false;
#endif

// Returns the anonymous resident memory of a process (RssAnon), in KiB.
long own_memory(pid_t process) {
  std::ifstream status("/proc/" + std::to_string(process) + "/status");
  for (std::string word; status >> word;) {
    long kib = 0;
    if (word == "RssAnon:" && status >> kib) return kib;
  }
  return -1;
}

std::string pub(const std::string& subject, std::size_t bytes) {
  return "PUB " + subject + " " + std::to_string(bytes) + "\r\n" + std::string(bytes, 'x') + "\r\n";
}

// Checks that memory is released after a burst. A few blocks are kept for the next one.
void check_memory_is_freed(const ServerProcess& server, long before) {
  if (kFreedIsKept) return;
  support::eventually("memory is released",
                      [&] { return own_memory(server.pid()) < before + 24 * kMiB; });
}

}  // namespace

TEST_SUITE("broker: memory") {
  TEST_CASE("the buffers of a slow reader are freed after it has caught up") {
    // The deadline must not close the reader on a slow host.
    ServerSettings settings;
    settings.config = "write_deadline: \"2m\"\n";
    ServerProcess server(std::move(settings));
    Wire publisher = Wire::client(server.port());
    Wire reader = Wire::client(server.port());
    reader.shrink_receive_buffer();
    const long before = own_memory(server.pid());
    for (const std::size_t bytes : {std::size_t{200}, std::size_t{4000}, std::size_t{500'000}}) {
      CAPTURE(bytes);
      reader.send("SUB a 1");
      reader.sync();
      // The max pending data that does not stall the publisher.
      const std::size_t count = 44'000'000 / (bytes + 24);
      const std::string message = pub("a", bytes);
      for (std::size_t i = 0; i < count; ++i)
        publisher.send_raw(message);
      publisher.sync();
      CHECK(own_memory(server.pid()) > before + 24 * kMiB);
      reader.send("UNSUB 1");
      CHECK(reader.count_messages() == static_cast<int>(count));
      check_memory_is_freed(server, before);
    }
  }

  TEST_CASE("unread monitoring responses do not accumulate") {
    ServerSettings settings;
    settings.monitored = true;
    const ServerProcess server(std::move(settings));
    Wire client = Wire::client(server.port());
    for (int i = 0; i < 20'000; ++i)
      client.send("SUB a." + std::to_string(i) + " " + std::to_string(i));
    client.sync();
    Wire stranger(server.monitor_port());
    stranger.shrink_receive_buffer();
    const long before = own_memory(server.pid());
    std::string requests;
    for (int i = 0; i < 200; ++i)
      requests += "GET /subsz?subs=1&limit=100000 HTTP/1.1\r\nHost: a\r\n\r\n";
    stranger.send_raw(requests);
    for (int i = 0; i < 5; ++i)
      CHECK(support::http_get(server.monitor_port(), "/healthz").status == 200);
    if (!kFreedIsKept) CHECK(own_memory(server.pid()) < before + 64 * kMiB);
  }

  TEST_CASE("closed connections and subscriptions free their memory") {
    // Except the data of the last ones, with their subscriptions, for /connz?state=closed.
    ServerSettings settings;
    settings.config = "max_closed_clients: 10\n";
    ServerProcess server(std::move(settings));
    const long before = own_memory(server.pid());
    for (int round = 0; round < 5; ++round) {
      std::vector<Wire> wires;
      for (int i = 0; i < 100; ++i) {
        wires.push_back(Wire::client(server.port()));
        std::string lines;
        for (int k = 0; k < 500; ++k)
          lines += "SUB s." + std::to_string(i) + "." + std::to_string(k) + " " +
                   std::to_string(k) + "\r\n";
        wires.back().send_raw(lines);
        wires.back().sync();
      }
      wires.clear();
    }
    check_memory_is_freed(server, before);
  }
}
