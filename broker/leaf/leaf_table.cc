// SPDX-License-Identifier: Apache-2.0
#include "broker/leaf/leaf_table.h"

#include <algorithm>

namespace broker {

namespace {

bool is_duplicate_connection(const LeafPeer& old, const LeafPeer& updated) {
  return !old.dialed && old.server == updated.server && old.account == updated.account &&
         old.to->leaf->cluster == updated.to->leaf->cluster &&
         old.remote_account == updated.remote_account;
}

}  // namespace

std::optional<LeafPeer> LeafTable::add(const LeafPeer& peer) {
  const std::lock_guard lock(mutex_);
  std::optional<LeafPeer> old;
  if (!peer.dialed && !peer.server.empty() && !peer.remote_account.empty()) {
    const auto found = std::find_if(peers_.begin(), peers_.end(), [&](const LeafPeer& each) {
      return is_duplicate_connection(each, peer);
    });
    if (found != peers_.end()) old = *found;
  }
  peers_.push_back(peer);
  return old;
}

void LeafTable::remove(const ConnectionHandle& connection) {
  const std::lock_guard lock(mutex_);
  std::erase_if(peers_, [&](const LeafPeer& each) { return each.to.get() == &connection; });
}

bool LeafTable::has_leaf_of_cluster(const Account& account, std::string_view cluster) const {
  const std::lock_guard lock(mutex_);
  return std::any_of(peers_.begin(), peers_.end(), [&](const LeafPeer& each) {
    return !each.dialed && !each.to->leaf->hub && each.account == &account &&
           each.to->leaf->cluster == cluster;
  });
}

std::vector<LeafPeer> LeafTable::all() const {
  const std::lock_guard lock(mutex_);
  return peers_;
}

std::size_t LeafTable::size() const {
  const std::lock_guard lock(mutex_);
  return peers_.size();
}

}  // namespace broker
