// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "net/nats_connection.h"

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <vector>

// Server selection for traffic probe clients that manage their own failover by connecting to a new
// server before leaving the old one. See traffic_probe.h.
namespace probe {

// The servers that probe clients can use, with the credentials and the probe subject.
struct ServerList {
  std::vector<std::string> urls;
  plan::Auth auth;
  std::string subject;
};

// A traffic probe client's connection to a single server. It never reconnects automatically.
struct ProbeConnection {
  std::size_t server = 0;  // index into ServerList::urls
  // Set when the server enters lame duck mode or the connection is lost.
  std::shared_ptr<std::atomic<bool>> leaving;
  std::unique_ptr<net::NatsConnection> connection;

  bool is_usable() const { return !leaving->load(); }
};

base::Result<ProbeConnection> open_probe_connection(const ServerList& servers,
                                                    std::size_t server,
                                                    const std::string& name);

// Chooses the server that a traffic probe client connects to. Each client has a preferred ("home")
// server and returns to it whenever it is available, so that a restarted server soon carries probe
// traffic again.
class ServerSelector {
 public:
  // How often a client that has failed over checks whether its preferred server is available again.
  static constexpr base::nanoseconds kHomeRetryInterval = std::chrono::seconds(1);

  // Creates a selector whose preferred server is the one at index `home`, modulo the number of
  // servers. `servers` and `clock` must outlive the selector.
  ServerSelector(const ServerList& servers, base::Clock& clock, std::size_t home, std::string name);

  std::size_t home() const { return home_; }

  // Connects to the next available server for which `is_eligible` returns true, in round-robin
  // order. The first call starts at the preferred server, and later calls continue after the most
  // recently chosen one. Returns the last connection error if no server is available.
  template <class Predicate>
  base::Result<ProbeConnection> connect_next(const Predicate& is_eligible) {
    base::Error last(base::ErrorCode::not_found, "no other server available");
    for (std::size_t tries = 0; tries < servers_.urls.size(); ++tries) {
      const auto server = (next_ + tries) % servers_.urls.size();
      if (!is_eligible(server)) continue;
      auto link = open_probe_connection(servers_, server, name_);
      if (link) {
        next_ = server + 1;
        return link;
      }
      last = std::move(link).error();
    }
    return last;
  }

  // Tries to connect to the preferred server, at most once per kHomeRetryInterval. Returns nullopt
  // if it is too early to retry or the server is unavailable.
  std::optional<ProbeConnection> connect_home();

 private:
  const ServerList& servers_;
  base::Clock& clock_;
  std::size_t home_;
  std::string name_;
  std::size_t next_;
  base::Time retry_at_ = {};
};

}  // namespace probe
