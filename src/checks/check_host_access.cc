// SPDX-License-Identifier: Apache-2.0
#include "checks/host_checks.h"

#include <fmt/core.h>

namespace checks {

namespace {

const findings::Kind kHostUnreachable(
    {.id = "host-unreachable",
     .severity = findings::Severity::error,
     .why = "natsctl cannot check or restart the server on that host.",
     .explanation =
         "The node's `executor` determines how natsctl accesses the host: directly, over ssh, "
         "through a container runtime, or with kubectl. ssh must work without prompting. The other "
         "checks skip this node, so run `natsctl check` again once the host is reachable."});

}  // namespace

findings::Finding host_unreachable(const std::string& node, const base::Error& error) {
  // Strip the node name, so that findings about one container engine or Kubernetes cluster merge.
  const auto prefix = node + ": ";
  const auto cause = error.what.substr(error.what.starts_with(prefix) ? prefix.size() : 0);
  return kHostUnreachable.at(node, fmt::format("The host cannot be inspected: {}.", cause));
}

findings::Findings check_host_access(const Input& input) {
  findings::Findings found;
  for (const auto& [node, facts] : input.hosts) {
    if (facts) continue;
    // Report a missing permission once, however many hosts are affected.
    auto error = facts.error();
    const auto host = input.plan.find(node)->executor.host + ": ";
    if (error.code == base::ErrorCode::refused && error.what.starts_with(host))
      error.what.erase(0, host.size());
    found.push_back(host_unreachable(node, error));
  }
  return found;
}

}  // namespace checks
