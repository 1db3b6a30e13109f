// SPDX-License-Identifier: Apache-2.0
#include "broker/cluster/route_pool.h"

#include <algorithm>
#include <cstdint>

namespace broker {

bool RoutePool::has_dedicated_route(std::string_view account) const {
  return std::ranges::contains(accounts, account);
}

// Uses the 32-bit FNV-1a hash, like nats-server.
int pool_index(std::string_view account, int pool_size) {
  if (pool_size <= 1) return 0;
  std::uint32_t hash = 2166136261;
  for (const char c : account)
    hash = (hash ^ static_cast<unsigned char>(c)) * 16777619;
  return static_cast<int>(hash % static_cast<std::uint32_t>(pool_size));
}

bool RouteAccounts::carries(std::string_view account) const {
  if (!slot_.account.empty()) return account == slot_.account;
  if (pool_ == nullptr) return true;
  return pool_index(account, pool_->size) == slot_.index && !pool_->has_dedicated_route(account);
}

}  // namespace broker
