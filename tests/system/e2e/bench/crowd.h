// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/bench/epoll.h"
#include "tests/bench/peer.h"

#include <atomic>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <random>
#include <string>
#include <thread>
#include <vector>

namespace e2e {

struct CrowdResult {
  int peak_reconnects = 0;  // in any one second
  int publishes = 0;
  int failed_publishes = 0;
  // The mean over all publishers. Only the first attempt of each publish is a sample, so retries
  // do not affect it.
  std::chrono::duration<double> time_without_acks{};
  std::map<int, int> clients_by_port;
};

// Returns the config of a system account, an account APP, and the accounts of this many tenants.
std::string tenant_accounts(unsigned tenants);

// Runs thousands of clients on one thread. They reconnect and retry publishes like nats.go.
class Crowd {
 public:
  enum class Kind {
    // Idle subscribers that are named by serial number and reconnect within 3 s. One is replaced
    // every second.
    devices,
    // The users tenant0, tenant1 and so on, which each publish to the stream EVENTS every 3 s.
    tenants,
    // Idle clients with many subscriptions each.
    subscribers,
  };

  // Returns when all clients are connected. Throws if they cannot connect. Each client has this many further
  // `subscriptions`.
  Crowd(Kind kind, std::size_t size, const std::vector<int>& ports, std::size_t subscriptions = 0);

  // Waits until all clients are connected, and stops the load.
  CrowdResult finish();

 private:
  using Clock = std::chrono::steady_clock;

  struct Client {
    std::uint64_t serial = 0;
    std::vector<int> ports;  // the current server comes first
    std::unique_ptr<bench::Peer> peer;
    bool is_connected = false;
    bool has_connected = false;
    std::string unread;
    std::string unsent;
    bool is_acknowledged = false;  // the latest publish
    int retries = 0;
  };

  void run(const std::stop_token& stop);
  void after(std::chrono::milliseconds delay, std::function<void()> task);
  std::chrono::milliseconds up_to(std::chrono::milliseconds limit);
  void wait_until_connected() const;
  void connect(std::size_t index);
  void reconnect(std::size_t index);
  void receive(std::size_t index);
  void handle(std::size_t index, std::string_view line);
  void send(std::size_t index, std::string_view bytes);
  void publish(std::size_t index);
  void replace_device();

  const Kind kind_;
  const std::size_t subscriptions_;
  std::vector<Client> clients_;
  std::mt19937_64 random_{std::random_device()()};
  bench::Epoll epoll_;
  std::multimap<Clock::time_point, std::function<void()>> timers_;
  std::vector<Clock::time_point> reconnects_;
  std::atomic<std::size_t> connected_ = 0;
  CrowdResult result_;
  std::jthread thread_;
};

}  // namespace e2e
