// SPDX-License-Identifier: Apache-2.0
#include "platform/container/container_names.h"

#include "platform/container/container.h"
#include "platform/container/engine.h"

#include <chrono>
#include <map>
#include <mutex>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

constexpr base::nanoseconds kMaxAge = std::chrono::seconds(1);

struct Entry {
  explicit Entry(plan::ExecutorSpec executor) : spec(std::move(executor)) {}

  const plan::ExecutorSpec spec;
  std::mutex mutex;  // protects the following fields
  std::chrono::steady_clock::time_point resolved_at{};
  Result<ResolvedHost> host_address = Error(ErrorCode::io, "");
};

struct Names {
  std::mutex mutex;
  std::map<std::string, std::shared_ptr<Entry>> entries;

  std::shared_ptr<Entry> find(const std::string& name) {
    const std::lock_guard guard(mutex);
    const auto at = entries.find(name);
    return at == entries.end() ? nullptr : at->second;
  }
};

Names& names() {
  static Names all;
  return all;
}

Result<ResolvedHost> query_engine(const plan::ExecutorSpec& spec) {
  const auto engine = make_engine(spec);
  const auto container = TRY(inspect_container(*engine, spec.container)).value_or(Container());
  const auto addresses = addresses_of(container);
  if (!container.running)
    return Error(ErrorCode::refused, "container " + spec.container + " is not running");
  if (!addresses.empty()) return ResolvedHost{addresses.front(), container.pid};
  return Error(ErrorCode::invalid,
               "container " + spec.container +
                   " has no address that this host can reach; publish its ports");
}

}  // namespace

void add_container_name(const plan::ExecutorSpec& spec) {
  auto& all = names();
  const std::lock_guard guard(all.mutex);
  auto& entry = all.entries[spec.container];
  if (!entry || !(entry->spec == spec)) entry = std::make_shared<Entry>(spec);
}

Result<ResolvedHost> resolve_host(const std::string& host) {
  const auto entry = names().find(host);
  if (!entry) return ResolvedHost{host};
  const std::lock_guard guard(entry->mutex);
  const auto now = std::chrono::steady_clock::now();
  if (now - entry->resolved_at < kMaxAge) return entry->host_address;
  auto host_address = query_engine(entry->spec);
  const bool is_unavailable = !host_address && host_address.error().code != ErrorCode::refused;
  if (!is_unavailable || !entry->host_address) entry->host_address = std::move(host_address);
  entry->resolved_at = now;
  return entry->host_address;
}

plan::Address resolved(const plan::Address& address) {
  const auto host_address = resolve_host(address.host);
  return host_address ? plan::Address{host_address->host, address.port} : address;
}

Result<std::optional<Container>> inspect_container(Engine& engine, const std::string& name) {
  const auto response = engine.get(container_path(name) + "/json");
  if (response) {
    auto container = read_container(*response);
    if (container.name != name && container.id != name) return std::optional<Container>();
    return std::optional(std::move(container));
  }
  // The errors of Docker and Podman for a name that is only a prefix of several IDs.
  const auto& error = response.error();
  const bool is_ambiguous =
      error.what.find("IDs found with provided prefix") != std::string::npos ||
      error.what.find("more than one result for") != std::string::npos;
  if (error.code != ErrorCode::not_found && !is_ambiguous) return error;
  return std::optional<Container>();
}

}  // namespace platform
