// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "base/json.h"
#include "broker/server/server.h"
#include "broker/system/services.h"

#include <atomic>
#include <cstdint>
#include <map>
#include <string>

// Tracks the other servers of all clusters by their system events, with the number of clients and
// leaf nodes of each account. Account limits apply to the sum over all servers.
//
// The counts are eventually consistent: two servers may each accept a client at the same time and
// exceed a limit by one. When they receive each other's counts, each closes its newest connection.
// Source: nats-server 2.10 server/events.go (remoteConnsUpdate, remoteServerUpdate), accounts.go
// (updateRemoteServer)
//
// Threads: system service thread only, except size().
namespace broker {

class OtherServers {
 public:
  explicit OtherServers(Server& server) : server_(server) {}

  void on_statistics(const ServiceRequest& event);         // "$SYS.SERVER.<id>.STATSZ"
  void on_connection_counts(const ServiceRequest& event);  // "$SYS.SERVER.ACCOUNT.<account>.CONNS"
  void on_server_shutdown(
      const ServiceRequest& event);  // "$SYS.SERVER.<id>.SHUTDOWN" and ".LAMEDUCK"

  // Removes servers whose last event is too old.
  void remove_silent_servers(base::Time now);

  std::size_t size() const { return size_; }

 private:
  struct Count {
    std::int64_t clients = 0;
    std::int64_t leafs = 0;

    bool is_any() const { return clients > 0 || leafs > 0; }
  };

  struct ServerEntry {
    base::Time last_contact = {};
    std::map<Account*, Count> counts = {};
  };

  ServerEntry* on_gossip(const std::string& id);
  void set(ServerEntry& other, Account& account, Count count);
  void remove(const std::string& id);
  void close_surplus(Account& account);

  Server& server_;
  std::map<std::string, ServerEntry> others_;  // by id
  std::atomic<std::size_t> size_{0};
};

}  // namespace broker
