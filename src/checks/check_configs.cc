// SPDX-License-Identifier: Apache-2.0
#include "checks/preflight.h"
#include "config/server_config.h"
#include "config/server_settings.h"
#include "plan/lame_duck_settings.h"

#include <fmt/core.h>

// Checks for config errors that a server rejects at its start, but not with -t: after a config
// change, they would only be detected at the next start. Source: nats-server server/server.go,
// validateOptions; observed with 2.9.10, 2.10.27 and 2.15.1.
namespace checks {

namespace {

using nats::ConfigValue;

bool has_name(const ConfigValue& config, const char* key) {
  const auto* name = config.find(key);
  return name && !name->as_text().empty();
}

}  // namespace

std::vector<Finding> check_configs(const plan::Plan& plan, const config::ServerConfigs& configs) {
  std::vector<Finding> findings;
  for (const auto& node : plan.nodes) {
    const auto& config = configs.at(node.name);
    if (!config) continue;  // a separate finding
    const auto drain = plan::lame_duck_settings(*config);
    if (drain.grace >= drain.duration) {
      findings.push_back(
          {node.name,
           fmt::format("the next start will fail: lame_duck_grace_period ({}) must be shorter than "
                       "lame_duck_duration ({}), which `nats-server -t` does not check",
                       base::format_duration(drain.grace),
                       base::format_duration(drain.duration)),
           "correct its config"});
    }
    const auto* cluster = config->find("cluster");
    if (!cluster || !config::jetstream_options(*config).enabled) continue;
    if (has_name(*config, "server_name") && has_name(*cluster, "name")) continue;
    findings.push_back({node.name,
                        "the next start will fail: JetStream in a cluster requires server_name and "
                        "cluster.name, which `nats-server -t` does not check",
                        "add the current names to its config"});
  }
  return findings;
}

}  // namespace checks
