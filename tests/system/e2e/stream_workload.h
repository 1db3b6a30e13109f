// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/support/eventually.h"
#include "tests/system/e2e/jetstream_client.h"

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <doctest/doctest.h>
#include <fmt/core.h>

namespace e2e {

// Acknowledged publishes to streams with one and three replicas, on file and in memory. Each stream has two
// consumers with a position, one of them with a single replica.
class StreamWorkload {
 public:
  explicit StreamWorkload(const std::vector<std::string>& urls) : client(urls) {
    for (const std::string storage : {"file", "memory"}) {
      for (const int replicas : {1, 3}) {
        const auto name = fmt::format("{}{}", storage, replicas);
        client.make_stream(name, replicas, fmt::format(R"({{"storage":"{}"}})", storage));
        client.publish_many(name + ".new", kFirstMessages, 100);
        client.make_consumer(name, "ALL");
        client.make_consumer(name, "ONE", R"({"num_replicas":1})");
        for (const auto* consumer : {"ALL", "ONE"})
          client.work(name, consumer, kAcknowledged, kAcknowledged);
        replicas_[name] = replicas;
      }
    }
    for (const auto& [name, replicas] : replicas_)
      traffic_[name] = std::make_unique<Traffic>(urls, name + ".new");
  }

  // Checks that every acknowledged message is stored, and that the consumers have their positions. Returns
  // the longest pause of a stream.
  base::nanoseconds finish() {
    base::nanoseconds longest{};
    std::map<std::string, int> confirmed;
    for (auto& [name, traffic] : traffic_) {
      confirmed[name] = traffic->finish();
      longest = std::max(longest, traffic->longest_gap());
    }
    for (const auto& entry : replicas_) {
      const auto& name = entry.first;
      CAPTURE(name);
      const auto stream = ask("STREAM.INFO." + name);
      CHECK(stream["config"]["num_replicas"].integer() == entry.second);
      CHECK(std::ssize(stream["cluster"]["replicas"].items()) + 1 == entry.second);
      CHECK(stream["state"]["messages"].integer() >= kFirstMessages + confirmed[name]);
      CHECK(stream["state"]["messages"] == stream["state"]["last_seq"]);
      for (const std::string consumer : {"ALL", "ONE"}) {
        CAPTURE(consumer);
        const auto info = ask(fmt::format("CONSUMER.INFO.{}.{}", name, consumer));
        CHECK(info["ack_floor"]["stream_seq"].integer() == kAcknowledged);
        CHECK(info["delivered"]["stream_seq"].integer() == kAcknowledged);
      }
    }
    return longest;
  }

  JetStreamClient client;

 private:
  static constexpr int kFirstMessages = 20;
  static constexpr int kAcknowledged = 7;

  base::Json ask(const std::string& what) {
    base::Json response;
    support::eventually(what + " is answered", [&] {
      response = client.api(what);
      return response["config"].is_object();
    });
    return response;
  }

  std::map<std::string, int> replicas_;
  std::map<std::string, std::unique_ptr<Traffic>> traffic_;
};

}  // namespace e2e
