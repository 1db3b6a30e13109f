// SPDX-License-Identifier: Apache-2.0
#include "checks/for_each_host.h"

#include "platform/for_each_node_parallel.h"

#include <map>
#include <string>
#include <utility>

namespace checks {

findings::Findings for_each_host(const Input& input, const HostCheck& check) {
  std::map<std::string, findings::Findings> by_node;
  for (const auto* node : input.nodes)
    by_node.try_emplace(node->name);
  platform::for_each_node_parallel(input.nodes, [&](const plan::Node& node) {
    if (const auto* facts = input.host(node.name)) by_node.at(node.name) = check(node, *facts);
  });
  findings::Findings found;
  for (const auto* node : input.nodes)
    findings::append(found, std::move(by_node.at(node->name)));
  return found;
}

}  // namespace checks
