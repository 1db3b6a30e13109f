// SPDX-License-Identifier: Apache-2.0
#include "checks/host_checks.h"
#include "checks/port_in_use.h"
#include "config/server_config.h"
#include "config/server_settings.h"
#include "platform/platform.h"

#include <algorithm>

#include <fmt/core.h>

namespace checks {

namespace {

const findings::Kind kClientPortChanges(
    {.id = "client-port-changes",
     .severity = findings::Severity::error,
     .why = "Clients and natsctl would be unable to reach the server after it restarts.",
     .explanation =
         "With client_advertise, monitoring shows the advertised port instead of the one on "
         "which the server listens. natsctl therefore compares the port in the config with "
         "the sockets of the running process."});

findings::Findings check_addresses_of(const plan::Node& node,
                                      const cluster::Sample& sample,
                                      const platform::Facts& facts,
                                      const config::ServerConfig& config) {
  findings::Findings found;
  const auto& listens = facts.running->listens;
  const auto port = config.address(config::Listener::clients).port;
  if (config.advertised(config::Listener::clients) && port > 0 &&
      !std::ranges::contains(listens, port)) {
    found.push_back(kClientPortChanges.at(
        node.name,
        fmt::format("The config changes the client port from {} to {}.", node.client.port, port),
        "Restore the previous port."));
  }

  const auto running = config::settings_of(sample);
  for (const auto& [key, text] : config::settings_in(config)) {
    const bool is_listener = key == "http" || key == "https" || key.ends_with("listen");
    const auto address = plan::parse_address(text);
    const auto before = running.find(key);
    if (!is_listener || !address || (before != running.end() && before->second == text)) continue;
    if (std::ranges::contains(listens, address->port) || !is_in_use(*address, node, facts))
      continue;
    found.push_back(kPortInUse.at(
        node.name,
        fmt::format("The config sets {} to {}, which another process is listening on.", key, text),
        "Stop that process, or choose another address."));
  }
  return found;
}

}  // namespace

findings::Findings check_new_addresses(const Input& input) {
  findings::Findings found;
  for (const auto* node : input.nodes) {
    const auto* facts = input.host(node->name);
    const auto* sample = input.now.find(node->name);
    const auto& config = input.configs.at(node->name);
    if (!facts || !facts->running || !sample || !sample->varz || !config) continue;
    if (platform::traits_of(node->executor).has_own_network) continue;
    findings::append(found, check_addresses_of(*node, *sample, *facts, *config));
  }
  return found;
}

}  // namespace checks
