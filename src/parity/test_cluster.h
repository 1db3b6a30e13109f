// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "parity/usage.h"
#include "platform/test_servers.h"

#include <string>
#include <vector>

namespace parity {

enum class Listener { clients, routes, websocket, mqtt };

// The users of a test cluster. Each has the cluster's password.
inline constexpr const char* kAppUser = "app";
inline constexpr const char* kLimitedUser = "limited";      // in the same account, with permissions
inline constexpr const char* kResponderUser = "responder";  // may only publish responses
inline constexpr const char* kPartnerUser = "partner";      // imports from that account
inline constexpr const char* kDeviceUser = "device";        // in an account for MQTT
inline constexpr const char* kSystemUser = "system";

// The names and configs of the three servers that an operation runs on, or of a single one if the real
// server has no cluster.
//
// In the target's cluster, servers 0 and 1 run the target, and server 2 the running version, as in the
// middle of an upgrade. Each server has the tag "server:N", and the first two share the tag "pair".
class TestCluster {
 public:
  enum class Side { running, target };

  static constexpr int kPorts = 12;  // from `first_port` on

  TestCluster(Side side, Usage usage, platform::TestServers& servers, int first_port);

  std::vector<platform::TestServer> configs() const;

  const Usage& usage() const { return usage_; }

  const std::string& password() const { return password_; }

  int size() const { return usage_.is_clustered ? 3 : 1; }

  bool is_mixed() const { return side_ == Side::target && usage_.is_clustered; }

  static std::string server_name(int server) { return "s" + std::to_string(server); }

  // `server` counts modulo size(). Thread-safe.
  base::Result<base::Descriptor> dial(int server, Listener listener) const;

 private:
  int port(int server, Listener listener) const;
  std::string config_of(int server, const std::string& name) const;

  const Side side_;
  const Usage usage_;
  platform::TestServers& servers_;
  const int first_port_;
  const std::string password_;
};

}  // namespace parity
