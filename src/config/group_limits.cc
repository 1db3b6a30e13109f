// SPDX-License-Identifier: Apache-2.0
#include "config/group_limits.h"

#include "base/text.h"
#include "config/key_paths.h"

namespace config {

cluster::GroupLimits read_group_limits(const plan::Plan& plan,
                                       const cluster::Snapshot& now,
                                       const ServerConfigs& known) {
  cluster::GroupLimits limits;
  std::vector<const plan::Node*> unread;
  for (const auto& [node, sample] : now.nodes) {
    if (!cluster::has_jetstream(sample) || cluster::reports_limits(sample)) continue;
    limits[node] = std::nullopt;
    if (plan.is_member(node) && !known.contains(node)) unread.push_back(plan.find(node));
  }

  std::int64_t lowest = 0;
  const auto read = read_server_configs(unread);
  for (const auto* configs : {&known, &read}) {
    for (const auto& [node, config] : *configs) {
      if (!config) continue;
      const auto limit =
          base::parse_int(text_at(config->tree(), "jetstream.limits.max_ha_assets", "0"));
      if (!limit) continue;
      if (limits.contains(node)) limits[node] = *limit;
      if (*limit > 0 && (lowest == 0 || *limit < lowest)) lowest = *limit;
    }
  }
  for (auto& [node, limit] : limits) {
    if (!limit && !plan.is_member(node)) limit = lowest;
  }
  return limits;
}

}  // namespace config
