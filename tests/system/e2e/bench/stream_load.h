// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/system/e2e/js_clients.h"

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

namespace e2e {

struct StreamShape {
  int consumers = 10;         // at least the six active ones
  int consumer_replicas = 0;  // 0: the three of their stream
  std::uint64_t stored = 0;   // bytes in the first stream
  bool has_mirror = false;    // natsctl refuses to take one from 2.10 to 2.15 in one step
};

// Times are in seconds.
struct StreamLoadResult {
  int failed_publishes = 0;  // counts every attempt; they are 20 ms apart
  // Messages without an acknowledgment after 500 ms, which is when nats.go stops retrying by default.
  int delayed_messages = 0;
  double unacknowledged = 0;  // the sum of all publishers
  double libnats_pause = 0;   // the longest time between two messages of a consumer
  double js_pause = 0;
  double ordered_pause = 0;
  double watcher_pause = 0;
  double mirror_pause = 0;
};

// Three streams with three replicas and their durable consumers. Each stream has a publisher, a pull
// consumer on libnats and one on nats.js. The other consumers are idle. There are also an ordered consumer
// and a reader of a mirror on nats.js, and the watcher of a key-value bucket on libnats. A short-lived client connects every second.
class StreamLoad {
 public:
  // Creates them, and returns when messages flow. Throws if that fails.
  StreamLoad(const StreamShape& shape, const std::vector<std::string>& servers);

  // Waits until every active consumer has received another message, and stops the clients.
  StreamLoadResult finish();

 private:
  void publish(const std::stop_token& stop, const std::string& server, const std::string& subject);
  void consume(const std::stop_token& stop, const std::string& server, const std::string& stream);

  void watch(const std::stop_token& stop, const std::string& server);

  std::mutex mutex_;
  StreamLoadResult result_;  // protected by mutex_
  std::atomic<int> consuming_ = 0;
  std::vector<std::jthread> publishers_;
  std::vector<std::jthread> consumers_;
  std::optional<JsClients> js_consumers_;
};

}  // namespace e2e
