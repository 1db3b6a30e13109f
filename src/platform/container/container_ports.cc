// SPDX-License-Identifier: Apache-2.0
#include "platform/container/container_ports.h"

#include "base/files.h"
#include "base/proc.h"
#include "base/text.h"
#include "nats/protocol.h"
#include "plan/temp_node.h"
#include "platform/host/script_call.h"

#include <algorithm>
#include <map>
#include <regex>
#include <set>

#include <fmt/core.h>

namespace platform {

namespace {

namespace fs = std::filesystem;

// Returns the processes of a container, which have its ID in their control group.
std::vector<int> processes_of(const Container& container) {
  std::vector<int> result;
  std::error_code failed;
  for (fs::directory_iterator at("/proc", failed), end; !failed && at != end;
       at.increment(failed)) {
    const auto pid = base::parse_int(at->path().filename().string());
    if (!pid) continue;
    const auto groups = base::read_file(at->path() / "cgroup");
    if (groups && groups->contains(container.id)) result.push_back(static_cast<int>(*pid));
  }
  return result;
}

}  // namespace

std::vector<int> ContainerPorts::numbers() const {
  std::set<int> ports;
  for (const auto& listener : listeners)
    ports.insert(listener.port);
  return {ports.begin(), ports.end()};
}

ContainerPorts select_ports(const Container& container,
                            const std::string& tables,
                            const std::set<std::uint64_t>& sockets) {
  constexpr std::string_view kDockerNameServer = "127.0.0.11";  // in every user-defined network
  auto listeners = net::parse_listeners(tables);
  std::erase_if(listeners, [&](const net::Listener& listener) {
    return sockets.empty() ? listener.host == kDockerNameServer : !sockets.contains(listener.inode);
  });
  std::ranges::stable_sort(listeners, {}, &net::Listener::port);
  return {listeners, sockets.empty() && has_host_network(container)};
}

std::vector<net::Listener> mentioned_listeners(std::vector<net::Listener> listeners,
                                               const std::string& settings) {
  // The host of a URL does not count, because the routes name the addresses of all servers.
  const auto mentions = [&](const std::string& word) {
    const std::regex pattern(R"((^|[^\w/@]))" + base::replace_all(word, ".", "[.]") + R"(\b)");
    return std::regex_search(settings, pattern);
  };
  const auto rank = [&](const net::Listener& listener) {
    if (!mentions(std::to_string(listener.port))) return 0;
    if (mentions(fmt::format(R"({}\]?:{})", listener.host, listener.port))) return 3;
    return mentions(listener.host) ? 2 : 1;
  };
  std::map<int, int> best;
  for (const auto& listener : listeners)
    best[listener.port] = std::max({best[listener.port], rank(listener), 1});
  const auto is_default = [&](const net::Listener& one) {
    return one.port == nats::kDefaultClientPort && !mentions(std::to_string(one.port));
  };
  std::erase_if(listeners,
                [&](const auto& one) { return rank(one) < best.at(one.port) && !is_default(one); });
  std::ranges::stable_sort(listeners, {}, [&](const net::Listener& one) {
    return is_default(one) ? (mentions(one.host) ? 1 : 2) : 0;
  });
  return listeners;
}

std::optional<ContainerPorts> container_listening_ports(const Container& container) {
  const auto pids = processes_of(container);
  // These processes belong to the container only if they include the PID that the engine reports.
  if (container.id.empty() || !std::ranges::contains(pids, container.pid)) return std::nullopt;
  std::set<std::uint64_t> sockets;
  for (const auto pid : pids)
    sockets.merge(net::read_sockets(pid));
  const auto tcp = base::read_file(fmt::format("/proc/{}/net/tcp", container.pid));
  const auto tcp6 = base::read_file(fmt::format("/proc/{}/net/tcp6", container.pid));
  if (!tcp) return std::nullopt;
  return select_ports(container, *tcp + (tcp6 ? *tcp6 : ""), sockets);
}

std::optional<ContainerPorts> container_listening_ports(const Container& container,
                                                        const plan::ExecutorSpec& spec) {
  const auto result =
      run_host_command(*net::ssh_transport(spec),
                       plan::process_on_host_of(spec),
                       {"container-ports", container.id, std::to_string(container.pid)},
                       {});
  if (!result || !result->ok()) return std::nullopt;

  std::set<std::uint64_t> open_sockets;
  for (const auto& line : base::split(result->output, '\n')) {
    if (line.starts_with("open "))
      open_sockets.insert(std::strtoull(line.c_str() + 5, nullptr, 10));
  }
  return select_ports(container, result->output, open_sockets);
}

std::vector<int> to_plan_ports(const Container& container,
                               const std::vector<int>& container_ports,
                               const std::string& host) {
  const auto container_addresses = addresses_of(container);
  const bool is_own_address =
      host == container.name || std::ranges::contains(container_addresses, host);
  if (has_host_network(container) || is_own_address) return container_ports;

  const auto published = published_ports(container);
  std::set<int> result;
  for (const auto port : container_ports) {
    bool is_published = false;
    for (const auto& mapping : published) {
      if (mapping.container_port != port) continue;
      is_published = true;
      result.insert(mapping.host_address.port);
    }
    if (!is_published) result.insert(port);
  }
  return {result.begin(), result.end()};
}

}  // namespace platform
