// SPDX-License-Identifier: Apache-2.0
#include "net/dialer.h"

#include "base/injected.h"
#include "base/wait.h"
#include "net/network.h"
#include "net/socket.h"

#include <algorithm>
#include <cctype>
#include <future>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <thread>
#include <utility>

namespace net {

namespace {

using base::Descriptor;
using base::Error;
using base::ErrorCode;
using base::Result;

constexpr char kZoneSeparator = '%';
constexpr base::nanoseconds kMaxAddressAge = std::chrono::seconds(1);
// Limits the name lookup and the direct attempt if there is a tunnel to try next.
constexpr base::nanoseconds kDirectTimeout = std::chrono::seconds(1);
// A failure expires after this time unless it recurs.
constexpr base::nanoseconds kMaxFailureAge = std::chrono::seconds(10);

bool is_open_or_refused(const Result<Descriptor>& result) {
  return result || result.error().code == ErrorCode::refused;
}

// getaddrinfo() has no timeout, and blocks for ten seconds or more if a name server is unreachable.
SocketAddresses quick_socket_addresses(const plan::Address& address) {
  std::packaged_task lookup([address] { return socket_addresses(address); });
  auto result = lookup.get_future();
  std::thread(std::move(lookup)).detach();
  if (result.wait_for(kDirectTimeout) == std::future_status::ready) return result.get();
  return {nullptr, ::freeaddrinfo};
}

// A route and its connection history.
class RoutedHost {
 public:
  RoutedHost(const std::string& host, Route route)
      : name_(without_zone(host)), has_direct_way_(name_ == host), route_(std::move(route)) {}

  const Route& route() const { return route_; }

  Result<std::string> resolve() {
    if (!route_.resolve) return name_;
    const std::lock_guard guard(address_mutex_);
    const auto now = base::current_clock().now();
    if (address_ && now - resolved_at_ < kMaxAddressAge) return *address_;
    auto address = route_.resolve();
    const bool is_unknown = !address && address.error().code != ErrorCode::refused;
    if (!is_unknown || !address_ || !*address_) address_ = std::move(address);
    resolved_at_ = now;
    return *address_;
  }

  Result<Descriptor> dial(int port, base::nanoseconds timeout) {
    const plan::Address address{TRY(resolve()), port};
    if (!route_.tunnel) return connect_tcp(socket_addresses(address), timeout);
    if (!has_direct_way_) return use_tunnel(address);

    const auto known = memory();
    const bool was_direct = known.direct_ports.contains(port);
    if (known.needs_tunnel && !was_direct) {
      auto tunneled = use_tunnel(address);
      if (is_open_or_refused(tunneled)) return tunneled;
      auto direct = connect_directly(address, std::min(timeout, kDirectTimeout));
      return std::move(direct ? direct : tunneled);
    }

    auto direct = connect_directly(address, was_direct ? timeout : kDirectTimeout);
    if (direct || (was_direct && is_open_or_refused(direct))) return direct;
    auto tunneled = use_tunnel(address, is_open_or_refused(direct));
    if (is_open_or_refused(tunneled)) return tunneled;
    if (was_direct) return direct;
    if (is_open_or_refused(direct) && tunneled.error().code == ErrorCode::invalid) return direct;
    return tunneled;
  }

  void add_status_to(TunnelStatus& status) const {
    if (!route_.tunnel) return;
    const auto known = memory();
    if (known.needs_tunnel) {
      status.is_used = true;
      status.interruptions += known.failures + route_.tunnel->interruptions();
    }
    const bool is_needed = known.needs_tunnel || known.direct_ports.empty();
    if (!is_needed || known.failure.empty() ||
        base::current_clock().now() - known.last_failure > kMaxFailureAge)
      return;
    status.failure = known.failure;
    status.broken_for =
        std::max<base::nanoseconds>(status.broken_for, known.last_failure - known.first_failure);
  }

 private:
  struct Memory {
    std::set<int> direct_ports;  // ports last reached without the tunnel
    bool needs_tunnel = false;   // the tunnel succeeded where a direct attempt failed
    int failures = 0;            // number of tunnel failures
    std::string failure;         // why the tunnel has been failing since `first_failure`
    base::Time first_failure{};
    base::Time last_failure{};
  };

  Memory memory() const {
    const std::lock_guard guard(memory_mutex_);
    return memory_;
  }

  Result<Descriptor> connect_directly(const plan::Address& address, base::nanoseconds timeout) {
    auto socket = connect_tcp(quick_socket_addresses(address), timeout);
    const std::lock_guard guard(memory_mutex_);
    if (socket) {
      memory_.direct_ports.insert(address.port);
      memory_.failure.clear();
    }
    return socket;
  }

  // `was_refused` means that the direct attempt was refused. A tunnel that merely confirms the
  // refusal does not count as required.
  Result<Descriptor> use_tunnel(const plan::Address& address, bool was_refused = false) {
    auto socket = route_.tunnel->connect(address);
    const std::lock_guard guard(memory_mutex_);
    if (socket) memory_.direct_ports.erase(address.port);
    if (is_open_or_refused(socket)) {
      memory_.needs_tunnel = memory_.needs_tunnel || socket || !was_refused;
      memory_.failure.clear();
    } else if (socket.error().code != ErrorCode::canceled) {
      ++memory_.failures;
      memory_.last_failure = base::current_clock().now();
      if (memory_.failure.empty()) memory_.first_failure = memory_.last_failure;
      memory_.failure = socket.error().what;
    }
    return socket;
  }

  const std::string name_;
  const bool has_direct_way_;
  const Route route_;

  std::mutex address_mutex_;  // protects the next two
  std::optional<Result<std::string>> address_;
  base::Time resolved_at_{};

  mutable std::mutex memory_mutex_;
  Memory memory_;
};

struct RoutedHosts {
  std::mutex mutex;
  std::map<std::string, std::shared_ptr<RoutedHost>> by_name;
};

RoutedHosts& routed_hosts() {
  static RoutedHosts all;
  return all;
}

std::shared_ptr<RoutedHost> find_routed_host(const std::string& host) {
  auto& all = routed_hosts();
  const std::lock_guard guard(all.mutex);
  const auto at = all.by_name.find(host);
  return at == all.by_name.end() ? nullptr : at->second;
}

}  // namespace

plan::Address with_host_zone(const plan::Address& address, const plan::ExecutorSpec& executor) {
  if (!executor.is_local_to_remote_host(address)) return address;
  // Sanitize the zone, because the result is also used as the host in URLs.
  auto zone = executor.host.substr(executor.host.rfind('@') + 1);
  std::ranges::replace_if(
      zone, [](unsigned char c) { return std::isalnum(c) == 0 && c != '.'; }, '-');
  return {address.host + kZoneSeparator + zone, address.port};
}

plan::Address client_address(const plan::Node& node) {
  return with_host_zone(node.client, node.executor);
}

std::string without_zone(const std::string& host) {
  return host.substr(0, host.find(kZoneSeparator));
}

void add_route(const std::string& host, Route route) {
  auto& all = routed_hosts();
  const std::lock_guard guard(all.mutex);
  auto& entry = all.by_name[host];
  if (!entry || entry->route().id != route.id)
    entry = std::make_shared<RoutedHost>(host, std::move(route));
}

Result<Descriptor> dial(const plan::Address& address, base::nanoseconds timeout) {
  if (auto* network = base::Injected<Network>::get()) return network->dial(address, timeout);
  const auto host = find_routed_host(address.host);
  return host ? host->dial(address.port, timeout) : connect_tcp(socket_addresses(address), timeout);
}

Result<Descriptor> dial_through_tunnel(const plan::Address& address) {
  const auto host = find_routed_host(address.host);
  if (!host || !host->route().tunnel) return Error(ErrorCode::not_found, "no tunnel");
  const auto name = TRY(host->resolve());
  return host->route().tunnel->connect({name, address.port});
}

plan::Address resolved(const plan::Address& address) {
  const auto host = find_routed_host(address.host);
  const auto name = host ? host->resolve() : without_zone(address.host);
  return {name ? *name : without_zone(address.host), address.port};
}

TunnelStatus tunnel_status(const std::vector<plan::Address>& addresses) {
  TunnelStatus status;
  for (const auto& address : addresses) {
    if (const auto host = find_routed_host(address.host)) host->add_status_to(status);
  }
  return status;
}

TunnelStatus tunnel_status(const std::vector<plan::Node>& nodes) {
  std::vector<plan::Address> addresses;
  for (const auto& node : nodes)
    addresses.insert(addresses.end(),
                     {client_address(node), with_host_zone(node.monitor, node.executor)});
  return tunnel_status(addresses);
}

}  // namespace net
