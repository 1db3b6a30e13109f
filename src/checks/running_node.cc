// SPDX-License-Identifier: Apache-2.0
#include "checks/running_node.h"

#include "checks/for_each_host.h"

namespace checks {

findings::Findings check_running_nodes(
    const Input& input, const std::function<findings::Findings(const RunningNode&)>& check) {
  return for_each_host(input, [&](const plan::Node& node, const platform::Facts& host) {
    const auto* sample = input.now.find(node.name);
    const auto& config = input.configs.at(node.name);
    if (!sample || !sample->varz || !config) return findings::Findings();
    return check(
        {input, node, *sample, *sample->varz, *config, host, *input.executors.at(node.name)});
  });
}

}  // namespace checks
