// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/gateway/settings.h"

#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace broker {

// A remote cluster and the gateway addresses of its servers.
struct KnownCluster {
  std::string name = {};
  bool configured = false;           // false: learned by gossip
  std::vector<nats::Url> urls = {};  // configured URLs first, without duplicates
};

// The known remote clusters. Configured clusters are permanent; those learned by gossip are removed
// when they cannot be reached.
// Source: nats-server server/gateway.go (gatewayCfg, processImplicitGateway, updateURLs)
//
// Thread-safe.
class KnownClusters {
 public:
  // Starts with the clusters in `settings.remotes`, skipping the local cluster if it is listed.
  explicit KnownClusters(const GatewaySettings& settings);

  // Handles gossip about a cluster. Returns true if it is new and must be dialed.
  bool on_gossip(const std::string& name, const std::vector<std::string>& urls);

  // Replaces a cluster's discovered addresses with the list sent by one of its own servers.
  void update(const std::string& name, const std::vector<std::string>& urls);

  void remove(const std::string& name);  // no effect on configured clusters

  std::optional<KnownCluster> find(std::string_view name) const;
  std::vector<KnownCluster> all() const;

 private:
  struct Entry {
    bool configured = false;
    std::vector<nats::Url> configured_urls;  // configured URLs
    std::vector<nats::Url> urls;
  };

  static void add(std::vector<nats::Url>& to, const std::vector<std::string>& urls);

  const std::string own_name_;
  mutable std::mutex mutex_;
  std::map<std::string, Entry, std::less<>> clusters_;  // by name; guarded by mutex_
};

// Returns the addresses of a cluster as "host:port", the format of INFO.
std::vector<std::string> addresses(const KnownCluster& cluster);

}  // namespace broker
