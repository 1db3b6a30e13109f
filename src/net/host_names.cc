// SPDX-License-Identifier: Apache-2.0
#include "net/host_names.h"

#include <chrono>
#include <map>
#include <memory>
#include <mutex>
#include <utility>

namespace net {

namespace {

constexpr base::nanoseconds kMaxAddressAge = std::chrono::seconds(1);

struct HostName {
  explicit HostName(Resolver own) : resolver(std::move(own)) {}

  const Resolver resolver;
  std::mutex mutex;  // protects the following fields
  std::chrono::steady_clock::time_point resolved_at{};
  base::Result<ResolvedHost> address = base::Error(base::ErrorCode::io, "");
};

struct HostNames {
  std::mutex mutex;
  std::map<std::string, std::shared_ptr<HostName>> entries;
};

HostNames& host_names() {
  static HostNames all;
  return all;
}

std::shared_ptr<HostName> find_host_name(const std::string& name) {
  auto& all = host_names();
  const std::lock_guard guard(all.mutex);
  const auto at = all.entries.find(name);
  return at == all.entries.end() ? nullptr : at->second;
}

}  // namespace

void add_host_name(const std::string& name, Resolver resolver) {
  auto& all = host_names();
  const std::lock_guard guard(all.mutex);
  all.entries[name] = std::make_shared<HostName>(std::move(resolver));
}

base::Result<ResolvedHost> resolve_host(const std::string& host) {
  const auto entry = find_host_name(host);
  if (!entry) return ResolvedHost{host};
  const std::lock_guard guard(entry->mutex);
  const auto now = std::chrono::steady_clock::now();
  if (now - entry->resolved_at < kMaxAddressAge) return entry->address;
  auto address = entry->resolver();
  const bool is_unknown = !address && address.error().code != base::ErrorCode::refused;
  if (!is_unknown || !entry->address) entry->address = std::move(address);
  entry->resolved_at = now;
  return entry->address;
}

plan::Address resolved(const plan::Address& address) {
  const auto found = resolve_host(address.host);
  return found ? plan::Address{found->host, address.port} : address;
}

}  // namespace net
