// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "net/nats_connection.h"

#include <atomic>
#include <memory>
#include <string>
#include <vector>

namespace setups {

// A service that stays connected to the servers with its client library's defaults. Tests judge
// natsctl by what this client observes. Methods throw std::runtime_error if it is not what they expect.
class Application {
 public:
  // Waits until the servers have formed a cluster.
  Application(std::vector<plan::Address> servers, plan::Auth auth);

  // Creates a stream with a replica on every server, and stores messages in it.
  void create_stream();

  // Expects that every server runs `version` and has a route to every other, that the service
  // responds through each of them, and that the stream is complete.
  void verify(const std::string& version) const;

  // Returns the INFO of each server.
  std::vector<base::Json> infos() const;

  std::string server_id() const { return service_->server_id(); }

  int reconnects() const { return reconnects_; }

 private:
  bool is_served_everywhere() const;
  base::Json request(const std::string& subject, const std::string& payload = {}) const;

  std::vector<plan::Address> servers_;
  plan::Auth auth_;
  std::int64_t stored_ = 0;
  std::atomic<int> reconnects_ = 0;
  std::unique_ptr<net::NatsConnection> service_;
};

}  // namespace setups
