// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "backup/inbox.h"
#include "base/json.h"
#include "net/nats_connection.h"

#include <memory>
#include <string>

namespace backup_test {

// A JetStream client in one account.
class AccountClient {
 public:
  explicit AccountClient(const net::ConnectSettings& settings);

  net::NatsConnection& connection() { return *connection_; }

  // Returns the response of $JS.API.WHAT, or null if there is none.
  base::Json api(const std::string& what, const std::string& payload = {});

  // These retry until the servers are ready. `more` has further fields of the config, as JSON.
  void add_stream(const std::string& name, const std::string& more = "{}");
  void add_consumer(const std::string& stream,
                    const std::string& name,
                    const std::string& more = "{}");
  base::Json info(const std::string& stream, const std::string& consumer = {});

  // Returns the sequence that the stream has confirmed, or 0.
  std::uint64_t publish(const std::string& subject, const std::string& data);

  // Publishes `count` random payloads, and waits until all are stored.
  void fill(const std::string& stream, std::uint64_t count, std::size_t bytes);

  // Acks the consumer's next message. Returns its sequence, or 0 if there is none.
  std::uint64_t work(const std::string& stream, const std::string& consumer);

 private:
  base::Json expect(const std::string& what, const std::string& payload = {});

  backup::Connection connection_;
  std::shared_ptr<backup::Inbox> deliveries_;
};

}  // namespace backup_test
