// SPDX-License-Identifier: Apache-2.0
#include "platform/required_tools.h"

#include "base/environment.h"
#include "base/text.h"

#include <algorithm>

#include <unistd.h>

namespace platform {

namespace {

bool is_installed(const std::string& program) {
  const auto is_in = [&](const plan::fs::path& directory) {
    return ::access((directory / program).c_str(), X_OK) == 0;
  };
  if (program.contains('/')) return is_in({});
  return std::ranges::any_of(base::split(base::environment_variable("PATH"), ':'), is_in);
}

base::Result<void> find_ssh() {
  if (is_installed("ssh")) return {};
  return base::Error(base::ErrorCode::invalid,
                     "ssh: not found in $PATH; natsctl needs it to reach the hosts, so install the "
                     "openssh-client package (openssh-clients on RHEL)");
}

base::Result<void> find_kubectl(const plan::ExecutorSpec& spec) {
  if (is_installed(spec.kubectl.empty() ? "kubectl" : spec.kubectl)) return {};
  return base::Error(
      base::ErrorCode::invalid,
      spec.kubectl.empty()
          ? "kubectl: not found in $PATH; natsctl needs it to reach Kubernetes, so install kubectl"
          : spec.kubectl + ": command not found; check executor.kubectl in the plan");
}

}  // namespace

base::Result<void> check_required_tools(const plan::Plan& plan) {
  auto nodes = plan.nodes;
  if (plan.temp_node) nodes.push_back(plan.temp_node->node);
  for (const auto& node : nodes) {
    if (node.executor.is_remote()) TRY(find_ssh());
    if (node.executor.type == "kubernetes") TRY(find_kubectl(node.executor));
  }
  return {};
}

base::Result<void> check_required_tools(const Search& search) {
  if (!search.hosts.empty()) TRY(find_ssh());
  if (!search.stateful_set.empty()) TRY(find_kubectl(search.kubernetes));
  return {};
}

}  // namespace platform
