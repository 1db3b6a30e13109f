// SPDX-License-Identifier: Apache-2.0
#include "actions/common/scaled_group.h"

#include "base/text.h"

#include <fmt/core.h>

namespace actions {

base::Json scaled_groups_to_json(const ScaledGroups& scaled) {
  auto json = base::Json::object();
  for (const auto& [key, original] : scaled) {
    const auto& group = original.group;
    json.set(key,
             base::Json::object({{"domain", group.domain},
                                 {"account", group.account},
                                 {"stream", group.stream},
                                 {"consumer", group.consumer},
                                 {"recorded", base::format_time(original.recorded)},
                                 {"replicas", original.replicas},
                                 {"leader", original.leader}}));
  }
  return json;
}

ScaledGroups scaled_groups_from_json(const base::Json& json) {
  ScaledGroups scaled;
  for (const auto& [key, fields] : json.fields()) {
    auto& original = scaled[key];
    original.group.domain = fields["domain"].text();
    original.group.account = fields["account"].text();
    original.group.stream = fields["stream"].text();
    original.group.consumer = fields["consumer"].text();
    if (const auto time = base::parse_time(fields["recorded"].text())) original.recorded = *time;
    original.replicas = static_cast<int>(fields["replicas"].integer());
    original.leader = fields["leader"].text();
  }
  return scaled;
}

std::string restore_commands(const ScaledGroups& scaled) {
  std::vector<std::string> commands;
  for (const auto& [key, original] : scaled) {
    const auto& group = original.group;
    commands.push_back(
        fmt::format("`nats {} edit {} --replicas {}` in account {}",
                    group.consumer.empty() ? "stream" : "consumer",
                    group.consumer.empty() ? group.stream : group.stream + " " + group.consumer,
                    original.replicas,
                    group.account));
  }
  return base::join(commands, ", ");
}

}  // namespace actions
