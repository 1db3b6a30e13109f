// SPDX-License-Identifier: Apache-2.0
#include "broker/cluster/route_table.h"

#include <algorithm>
#include <unordered_set>

namespace broker {

namespace {

auto has_connection_handle(const ConnectionHandle& connection) {
  return [&connection](const Peer& peer) { return peer.to.get() == &connection; };
}

bool is_pooled(const Peer& peer) {
  return peer.slot.account.empty();
}

}  // namespace

// Returns whether the server has a pooled connection. Dedicated routes alone do not count.
bool RouteTable::has_pooled_connection(std::string_view server_id) const {
  return std::any_of(peers_.begin(), peers_.end(), [&](const Peer& peer) {
    return peer.info.server_id == server_id && is_pooled(peer);
  });
}

bool RouteTable::is_taken(const std::string& server_id, const PoolSlot& slot) const {
  return std::any_of(peers_.begin(), peers_.end(), [&](const Peer& peer) {
    return peer.info.server_id == server_id && peer.slot == slot;
  });
}

std::optional<int> RouteTable::free_index(std::string_view server_id, int pool_size) const {
  const bool is_descending = server_id < own_id_;
  for (int i = 0; i < pool_size; ++i) {
    const int index = is_descending ? pool_size - 1 - i : i;
    if (!is_taken(std::string(server_id), {.index = index})) return index;
  }
  return std::nullopt;
}

RouteTable::Outcome RouteTable::add(Peer& peer, int pool_size) {
  const std::lock_guard lock(mutex_);
  const std::string& id = peer.info.server_id;
  auto& configured = servers_[id].configured;
  for (const nats::Url& url : peer.configured) {
    if (!std::ranges::contains(configured, url)) configured.push_back(url);
  }

  const bool has_connection = has_pooled_connection(id);
  if (peer.has_pool && peer.dialed_here && is_pooled(peer)) {
    const auto index = free_index(id, pool_size);
    if (!index) return Outcome::already_connected;
    peer.slot.index = *index;
  } else if (peer.has_pool ? is_taken(id, peer.slot) : has_connection) {
    return Outcome::already_connected;
  }

  peers_.push_back(peer);
  if (peer.dialed_here) ++servers_[id].dialed_connections;
  if (!is_pooled(peer)) return Outcome::additional;
  had_peer_ = true;
  return has_connection ? Outcome::additional : Outcome::first;
}

std::optional<RouteTable::RemovedPeer> RouteTable::remove(const ConnectionHandle& connection) {
  const std::lock_guard lock(mutex_);
  const auto found = std::find_if(peers_.begin(), peers_.end(), has_connection_handle(connection));
  if (found == peers_.end()) return std::nullopt;
  RemovedPeer removed{.peer = with_server_state(*found)};
  peers_.erase(found);
  const std::string& id = removed.peer.info.server_id;
  if (removed.peer.dialed_here) --servers_[id].dialed_connections;
  removed.server_left = is_pooled(removed.peer) && !has_pooled_connection(id);
  const bool any = std::any_of(
      peers_.begin(), peers_.end(), [&](const Peer& peer) { return peer.info.server_id == id; });
  if (!any) servers_.erase(id);
  return removed;
}

std::vector<PoolSlot> RouteTable::missing(std::string_view server_id, const RoutePool& pool) const {
  const std::lock_guard lock(mutex_);
  const bool pooled = std::any_of(peers_.begin(), peers_.end(), [&](const Peer& peer) {
    return peer.info.server_id == server_id && is_pooled(peer) && peer.has_pool;
  });
  std::vector<PoolSlot> slots;
  if (!pooled) return slots;

  const std::string id(server_id);
  const auto add_if_free = [&](PoolSlot slot) {
    if (!is_taken(id, slot)) slots.push_back(std::move(slot));
  };
  for (int index = 0; index < pool.size; ++index)
    add_if_free({.index = index});
  for (const std::string& account : pool.accounts)
    add_if_free({.account = account});
  return slots;
}

void RouteTable::remove_from_pool(std::string_view server_id, const std::string& account) {
  const std::lock_guard lock(mutex_);
  const auto server = servers_.find(server_id);
  if (server == servers_.end()) return;
  auto& accounts = server->second.dedicated_accounts;
  if (!std::ranges::contains(accounts, account)) accounts.push_back(account);
}

void RouteTable::return_to_pool(const std::string& account) {
  const std::lock_guard lock(mutex_);
  for (auto& [id, server] : servers_)
    std::erase(server.dedicated_accounts, account);
}

std::vector<std::string> RouteTable::dedicated_accounts(std::string_view server_id) const {
  const std::lock_guard lock(mutex_);
  const auto server = servers_.find(server_id);
  return server == servers_.end() ? std::vector<std::string>() : server->second.dedicated_accounts;
}

bool RouteTable::has(std::string_view server_id) const {
  const std::lock_guard lock(mutex_);
  return has_pooled_connection(server_id);
}

// Returns the peer with the fields that all connections to its server share.
Peer RouteTable::with_server_state(const Peer& peer) const {
  Peer result = peer;
  const auto server = servers_.find(peer.info.server_id);
  if (server == servers_.end()) return result;
  result.configured = server->second.configured;
  result.did_solicit = server->second.dialed_connections > 0;
  return result;
}

std::optional<Peer> RouteTable::find(const ConnectionHandle& connection) const {
  const std::lock_guard lock(mutex_);
  const auto found = std::find_if(peers_.begin(), peers_.end(), has_connection_handle(connection));
  return found == peers_.end() ? std::nullopt : std::optional(with_server_state(*found));
}

std::vector<Peer> RouteTable::all() const {
  const std::lock_guard lock(mutex_);
  std::vector<Peer> servers;
  servers.reserve(servers_.size());
  std::unordered_set<std::string_view> seen;
  for (const Peer& peer : peers_) {
    if (is_pooled(peer) && seen.insert(peer.info.server_id).second)
      servers.push_back(with_server_state(peer));
  }
  return servers;
}

std::vector<Peer> RouteTable::connections() const {
  const std::lock_guard lock(mutex_);
  std::vector<Peer> peers;
  peers.reserve(peers_.size());
  for (const Peer& peer : peers_)
    peers.push_back(with_server_state(peer));
  return peers;
}

std::size_t RouteTable::size() const {
  return all().size();
}

std::size_t RouteTable::connection_count() const {
  const std::lock_guard lock(mutex_);
  return peers_.size();
}

bool RouteTable::has_accepted_connection(std::string_view server_id) const {
  const std::lock_guard lock(mutex_);
  return std::any_of(peers_.begin(), peers_.end(), [&](const Peer& peer) {
    return peer.info.server_id == server_id && !peer.dialed_here;
  });
}

bool RouteTable::mark_lame_duck(const ConnectionHandle& connection) {
  const std::lock_guard lock(mutex_);
  const auto found = std::find_if(peers_.begin(), peers_.end(), has_connection_handle(connection));
  if (found == peers_.end() || found->lame_duck) return false;
  for (Peer& peer : peers_) {
    if (peer.info.server_id == found->info.server_id) peer.lame_duck = true;
  }
  return true;
}

bool RouteTable::ever_had_peer() const {
  const std::lock_guard lock(mutex_);
  return had_peer_;
}

}  // namespace broker
