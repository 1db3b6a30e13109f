// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "net/nats_connection.h"

#include <atomic>
#include <memory>
#include <string>
#include <thread>
#include <vector>

// A JetStream client for tests: creates streams and consumers, publishes and acknowledges messages.
namespace e2e {

class JetStreamClient {
 public:
  explicit JetStreamClient(const std::vector<std::string>& urls);

  // Returns the response of $JS.API.WHAT; null if there is none.
  base::Json api(const std::string& what, const base::Json& payload = {});

  // Retry until the servers are ready, which takes a while after a start. They return when all
  // replicas are current.
  void make_stream(const std::string& name, int replicas, const std::string& more = "");
  void make_consumer(const std::string& stream,
                     const std::string& name,
                     const std::string& more = "");

  bool publish(const std::string& subject);  // returns whether the stream stored the message
  // Returns the sequence of the PubAck; 0 if there is none.
  std::uint64_t publish(const std::string& subject, base::nanoseconds timeout);
  int publish_many(const std::string& subject, int count, std::size_t bytes);

  // Fetches `take` messages from a consumer and acknowledges the first `acknowledge`.
  void work(const std::string& stream, const std::string& consumer, int take, int acknowledge);

  base::Json state(const std::string& stream) { return api("STREAM.INFO." + stream)["state"]; }

  std::string leader(const std::string& stream) {
    return api("STREAM.INFO." + stream)["cluster"]["leader"].text();
  }

 private:
  std::unique_ptr<net::NatsConnection> connection_;
};

// Publishes from its own thread until finish(), and counts the messages that the stream confirmed.
class Traffic {
 public:
  Traffic(const std::vector<std::string>& urls, const std::string& subject);

  // Fails the test if a sequence was confirmed twice, which means that a message was lost.
  int finish();

  // After finish(): the longest time without a confirmation.
  base::nanoseconds longest_gap() const { return longest_gap_; }

 private:
  base::nanoseconds longest_gap_{};
  int reused_sequences_ = 0;
  std::atomic<int> taken_ = 0;
  std::jthread thread_;
};

}  // namespace e2e
