// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "net/nats_connection.h"

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <vector>

namespace e2e {

struct LoadShape {
  int pairs = 40;          // of a publisher and a subscriber, each pair with its own subject
  int message_rate = 200;  // per second and publisher
  int requesters = 4;      // and as many responders, in one queue group
  int request_rate = 20;   // per second and requester
};

struct LoadResult {
  std::int64_t published = 0;
  std::int64_t lost = 0;             // published, but not received
  std::int64_t failed_requests = 0;  // no response within 2 s
  std::int64_t disconnects = 0;
};

// Applications as most are written: libnats with its defaults, and no reaction to lame duck mode.
// They start evenly distributed, each with the URL of one server, and discover the others.
class PlainLoad {
 public:
  // Returns when messages flow. Throws if a client cannot connect.
  PlainLoad(const LoadShape& shape, std::vector<std::string> servers, plan::Auth auth);

  int size() const { return static_cast<int>(clients_.size()); }

  // Returns the number of connected clients by server URL. Thread-safe.
  std::map<std::string, int> clients_by_server() const;

  // Stops sending and waits for the messages in flight.
  LoadResult finish();

 private:
  struct Pair {
    std::string subject;
    net::NatsConnection* publisher = nullptr;
  };

  net::NatsConnection& connect(const std::string& name);
  void subscribe(const std::string& name, const std::string& subject, const std::string& queue);
  void repeat(int rate, std::size_t senders, std::function<void(std::size_t)> send);
  void wait_for_delivery();

  const std::vector<std::string> servers_;
  const plan::Auth auth_;
  std::atomic<std::int64_t> published_ = 0;
  std::atomic<std::int64_t> received_ = 0;
  std::atomic<std::int64_t> failed_requests_ = 0;
  std::atomic<std::int64_t> disconnects_ = 0;
  std::vector<std::unique_ptr<net::NatsConnection>> clients_;
  std::vector<Pair> pairs_;
  std::vector<std::jthread> senders_;
};

}  // namespace e2e
