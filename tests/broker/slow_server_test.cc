// SPDX-License-Identifier: Apache-2.0
#include "tests/broker/mesh.h"

#include <doctest/doctest.h>

using support::member;
using support::Release;
using support::ServerProcess;
using support::ServerSettings;
using support::Wire;

// A route that reads slowly is not closed as long as it reads at all, regardless of its pending
// data. A client is, unless `write_timeout` is set (nats-server 2.12).

namespace {

constexpr const char* kLate = "WriteDeadline of 1s exceeded";
constexpr int kMessages = 16;

ServerSettings hasty(const Release& release, const std::string& config) {
  ServerSettings settings = member("A", release);
  settings.cluster_name = "X";
  settings.config = "write_deadline: 1s\n" + config;
  return settings;
}

Wire route(const ServerProcess& server) {
  Wire peer(server.cluster_port());
  peer.shrink_receive_buffer();
  peer.send(R"(CONNECT {"verbose":false,"pedantic":false,"headers":true,"name":"NSLOW",)"
            R"("cluster":"X","lnoc":true})");
  peer.send(R"(INFO {"server_id":"NSLOW","server_name":"SLOW","version":"2.10.27","proto":1,)"
            R"("host":"127.0.0.1","port":14999,"headers":true,"max_payload":1048576,)"
            R"("cluster":"X","lnoc":true})");
  peer.send("RS+ $G a");
  peer.sync();
  return peer;
}

Wire subscriber(const ServerProcess& server) {
  Wire client = Wire::client(server.port());
  client.shrink_receive_buffer();
  client.send("SUB a 1");
  client.sync();
  return client;
}

// Publishes more than the kernel's buffers and `max_pending` can hold.
void publish(const ServerProcess& server) {
  Wire alice = Wire::client(server.port());
  const std::string payload(1'000'000, 'x');
  for (int i = 0; i < kMessages; ++i)
    alice.send_raw("PUB a 1000000\r\n" + payload + "\r\n");
  alice.sync();
}

// Reads some data after each warning of the server.
void read_slowly(const ServerProcess& server, Wire& reader) {
  for (const int times : {1, 2}) {
    server.wait_for_log(kLate, times);
    reader.bytes(4'000'000);
  }
}

}  // namespace

TEST_SUITE("broker: slow servers") {
  TEST_CASE("a route that reads slowly gets everything") {
    for (const Release& release : {Release::real("2.10"), Release::broker()}) {
      CAPTURE(release.version);
      const ServerProcess server(hasty(release, "max_pending: 4MB"));
      Wire peer = route(server);
      publish(server);
      read_slowly(server, peer);
      peer.sync();
    }
  }

  TEST_CASE("a route that reads nothing is closed") {
    for (const Release& release : {Release::real("2.10"), Release::broker()}) {
      CAPTURE(release.version);
      const ServerProcess server(hasty(release, ""));
      const Wire peer = route(server);
      publish(server);
      server.wait_for_log("Slow Consumer (Write Deadline)");
    }
  }

  TEST_CASE("write_timeout: close ends a slow route at once, retry keeps a slow client") {
    for (const Release& release : {Release::real("newest"), Release::broker()}) {
      CAPTURE(release.version);
      const ServerProcess server(
          hasty(release, "write_timeout: retry\ncluster { write_timeout: close }"));
      Wire client = subscriber(server);
      publish(server);
      read_slowly(server, client);
      client.sync();
      Wire peer = route(server);
      publish(server);
      server.wait_for_log("Slow Consumer (Write Deadline)");
      CHECK(peer.closed());
    }
  }
}
