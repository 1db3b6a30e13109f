// SPDX-License-Identifier: Apache-2.0

// Load test with slow consumers, reconnect storms and churn. A pair of clients must be unaffected.
#include "tests/support/eventually.h"
#include "tests/support/server_process.h"
#include "tests/support/wire.h"

#include <atomic>
#include <cstdlib>
#include <thread>

#include <doctest/doctest.h>

using support::ServerProcess;
using support::ServerSettings;
using support::Wire;

namespace {

// Returns the value of SOAK_SECONDS in the environment; 3 seconds by default.
std::chrono::seconds soak_time() {
  const char* expected = std::getenv("SOAK_SECONDS");  // NOLINT(concurrency-mt-unsafe)
  return std::chrono::seconds(expected != nullptr ? std::atoi(expected) : 3);
}

class Disturbance {
 public:
  // Repeats `once` until the end of the test. Connection errors are ignored.
  template <class Once>
  explicit Disturbance(Once once) {
    thread_ = std::jthread([this, once](const std::stop_token& stop) {
      while (!stop.stop_requested()) {
        try {
          once();
          ++rounds_;
        } catch (const support::WireError&) {
          ++refused_;
        }
      }
    });
  }

  int rounds() const { return rounds_; }

 private:
  std::atomic<int> rounds_{0};
  std::atomic<int> refused_{0};
  std::jthread thread_;
};

std::string pub(const std::string& subject, const std::string& payload) {
  return "PUB " + subject + " " + std::to_string(payload.size()) + "\r\n" + payload + "\r\n";
}

// Subscribes, never reads, and publishes to itself until the server closes the connection,
// regardless of the kernel's buffer size.
void be_a_slow_consumer(int port) {
  Wire wire = Wire::client(port);
  wire.send("SUB slow 1");
  const std::string much = pub("slow", std::string(60'000, 'x'));
  while (wire.send_raw(much)) {
  }
}

void storm(int port) {
  std::vector<Wire> wires;
  for (int i = 0; i < 40; ++i) {
    wires.push_back(Wire::client(port));
    wires.back().send("SUB noise.> 1");
  }
  wires.back().sync();  // otherwise the message may arrive before the subscription
  wires.front().send_raw(pub("noise.a", "x"));
  wires.back().line_with("MSG noise.a");
}

void churn(int port) {
  Wire wire = Wire::client(port);
  for (int i = 0; i < 500; ++i) {
    const std::string sid = std::to_string(i);
    wire.send_raw("SUB churn." + sid + " " + sid + "\r\n" + pub("churn." + sid, "y") + "UNSUB " +
                  sid + "\r\n");
  }
  wire.sync();
}

base::Json varz(const ServerProcess& server) {
  return support::http_get(server.monitor_port(), "/varz").json();
}

// Sends numbered messages in windows and checks each one. Returns the number received.
int publish_in_order(Wire& publisher, Wire& subscriber, std::chrono::steady_clock::time_point end) {
  constexpr int kWindow = 200;
  int number = 0;
  while (std::chrono::steady_clock::now() < end) {
    std::string batch;
    for (int i = 0; i < kWindow; ++i)
      batch += pub("steady", std::to_string(number + i));
    publisher.send_raw(batch);
    for (int i = 0; i < kWindow; ++i) {
      subscriber.line_with("MSG steady 1 ");
      const std::string payload = subscriber.line();
      if (payload != std::to_string(number)) throw std::runtime_error("got " + payload);
      ++number;
    }
  }
  return number;
}

}  // namespace

TEST_SUITE("broker: soak") {
  TEST_CASE("slow consumers, reconnect storms and churn do not disturb other traffic") {
    ServerSettings settings;
    settings.config = "max_pending: 1MB\nmax_payload: 64KB\nwrite_deadline: '1s'\n";
    settings.monitored = true;
    ServerProcess server(std::move(settings));
    Wire publisher = Wire::client(server.port());
    Wire subscriber = Wire::client(server.port());
    subscriber.send("SUB steady 1");
    subscriber.sync();
    const auto before = varz(server);
    {
      const int port = server.port();
      const Disturbance slow([port] { be_a_slow_consumer(port); });
      const Disturbance storms([port] { storm(port); });
      const Disturbance churning([port] { churn(port); });
      const auto end = std::chrono::steady_clock::now() + soak_time();
      CHECK(publish_in_order(publisher, subscriber, end) > 0);
      support::eventually("each disturbance has completed once", [&] {
        return slow.rounds() > 0 && storms.rounds() > 0 && churning.rounds() > 0;
      });
    }
    // At the end, only these two connections remain.
    support::eventually("as many connections and subscriptions as before", [&] {
      const auto now = varz(server);
      return now["connections"].integer() == 2 &&
             now["subscriptions"].integer() == before["subscriptions"].integer();
    });
    CHECK(varz(server)["slow_consumers"].integer() > 0);
    CHECK(server.stop() == 0);
  }
}
