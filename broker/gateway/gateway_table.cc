// SPDX-License-Identifier: Apache-2.0
#include "broker/gateway/gateway_table.h"

#include <algorithm>

namespace broker {

namespace {

bool contains_cluster(const std::vector<RemoteServer>& servers, std::string_view cluster) {
  return std::any_of(servers.begin(), servers.end(), [&](const RemoteServer& server) {
    return server.cluster == cluster;
  });
}

}  // namespace

bool GatewayTable::add_outbound(const RemoteServer& server) {
  const std::lock_guard lock(mutex_);
  if (contains_cluster(outbound_, server.cluster)) return false;
  outbound_.push_back(server);
  return true;
}

void GatewayTable::add_inbound(const RemoteServer& server) {
  const std::lock_guard lock(mutex_);
  inbound_.push_back(server);
}

void GatewayTable::remove(const ConnectionHandle& connection) {
  const auto is_it = [&](const RemoteServer& server) { return server.to.get() == &connection; };
  const std::lock_guard lock(mutex_);
  std::erase_if(outbound_, is_it);
  std::erase_if(inbound_, is_it);
}

bool GatewayTable::has_outbound(std::string_view cluster) const {
  const std::lock_guard lock(mutex_);
  return contains_cluster(outbound_, cluster);
}

bool GatewayTable::has_inbound(std::string_view cluster) const {
  const std::lock_guard lock(mutex_);
  return contains_cluster(inbound_, cluster);
}

std::vector<RemoteServer> GatewayTable::outbound() const {
  const std::lock_guard lock(mutex_);
  return outbound_;
}

std::vector<RemoteServer> GatewayTable::inbound() const {
  const std::lock_guard lock(mutex_);
  return inbound_;
}

}  // namespace broker
