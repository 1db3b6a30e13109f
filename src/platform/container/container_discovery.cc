// SPDX-License-Identifier: Apache-2.0
#include "platform/container/container_discovery.h"

#include "base/contains.h"
#include "base/text.h"
#include "platform/container/container_executor.h"
#include "platform/container/container_ports.h"

#include <algorithm>
#include <set>

#include <fmt/core.h>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Json;
using base::Result;

// Returns the TCP ports that a container declares, with or without a listener.
std::vector<int> exposed_ports(const Container& container) {
  std::set<int> ports;
  for (const auto* section : {"Config", "NetworkSettings"}) {
    const auto* key = std::string_view(section) == "Config" ? "ExposedPorts" : "Ports";
    for (const auto& [port, unused] : container.response[section][key].fields()) {
      if (port.ends_with("/tcp")) ports.insert(std::atoi(port.c_str()));
    }
  }
  return {ports.begin(), ports.end()};
}

std::vector<int> read_listening_ports(const Container& container, const plan::ExecutorSpec& spec) {
  const auto ports = spec.is_remote()
                         ? container_listening_ports(
                               container, *engine_host_executor({.executor = spec}), spec.sudo)
                         : container_listening_ports(container);
  return ports ? *ports : exposed_ports(container);
}

std::vector<plan::Address> reachable_addresses(const Container& container,
                                               const std::string& host,
                                               const plan::ExecutorSpec& spec) {
  const auto ports = read_listening_ports(container, spec);
  const auto container_addresses = addresses_of(container);
  std::vector<plan::Address> result;
  for (const auto& item : published_ports(container)) {
    const bool is_wildcard = item.host_address.host == "0.0.0.0" || item.host_address.host == "::";
    if (base::contains(ports, item.container_port))
      result.push_back({is_wildcard ? host : item.host_address.host, item.host_address.port});
  }
  for (const auto port : ports) {
    if (has_host_network(container)) result.push_back({host, port});
    if (!container_addresses.empty()) result.push_back({container.name, port});
  }
  // Ports that are only reachable from the container's host.
  for (const auto port : ports) {
    if (has_host_network(container) && spec.is_remote()) result.push_back({"127.0.0.1", port});
  }
  return result;
}

DiscoveredContainer make_discovered_container(const Container& container,
                                              const std::string& host,
                                              const plan::ExecutorSpec& spec) {
  return {.container = container,
          .image = container.response["Config"]["Image"].text(),
          .directory = container.response["Config"]["WorkingDir"].text("/"),
          .listens = reachable_addresses(container, host, spec)};
}

}  // namespace

Result<DiscoveredContainer> find_container(Engine& engine,
                                           const std::string& name,
                                           const std::string& host,
                                           const plan::ExecutorSpec& spec) {
  const auto response = TRY(engine.get("/containers/" + base::url_encode(name) + "/json"));
  const auto container = read_container(response);
  if (!container.running)
    return Error(ErrorCode::refused, fmt::format("container {} is not running", name));
  return make_discovered_container(container, host, spec);
}

Result<std::vector<DiscoveredContainer>> find_compose_containers(Engine& engine,
                                                                 const std::string& project,
                                                                 const std::string& host,
                                                                 const plan::ExecutorSpec& spec) {
  const auto filter = Json::object(
      {{"label", Json(std::vector<std::string>{"com.docker.compose.project=" + project})}});
  const auto all = TRY(engine.get("/containers/json?filters=" + base::url_encode(filter.dump())));
  std::vector<DiscoveredContainer> result;
  for (const auto& item : all.items())
    result.push_back(TRY(find_container(engine, item["Id"].text(), host, spec)));
  std::sort(
      result.begin(), result.end(), [](const DiscoveredContainer& a, const DiscoveredContainer& b) {
        return a.container.name < b.container.name;
      });
  if (!result.empty()) return result;
  return Error(ErrorCode::not_found,
               fmt::format("Compose project {} has no running containers", project));
}

}  // namespace platform
