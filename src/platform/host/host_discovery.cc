// SPDX-License-Identifier: Apache-2.0

// Discovers the servers of a host before a plan exists.
#include "base/text.h"
#include "platform/host/host_executor.h"

namespace platform {

using base::Error;
using base::ErrorCode;
using base::Result;

Result<std::vector<DiscoveredProcess>> find_servers(const plan::ExecutorSpec& spec) {
  return read_servers(TRY(run_host_script(*net::ssh_transport(spec), spec, {"servers"})));
}

FoundUnit find_unit(int pid) {
  const auto text = std::to_string(pid);
  const auto response = run_host_script(*net::local_transport(), {}, {"unit-of", text});
  return response ? read_unit(*response, text) : FoundUnit();
}

Result<std::string> ssh_address(const plan::ExecutorSpec& spec) {
  base::Command command{{"ssh", "-G"}};
  if (!spec.ssh_config.empty()) {
    command.argv.emplace_back("-F");
    command.argv.push_back(spec.ssh_config.string());
  }
  command.argv.insert(command.argv.end(), {"--", spec.host});
  const auto result = TRY(base::run_command(command));
  for (const auto& line : base::split(result.output, '\n')) {
    if (line.starts_with("hostname ")) return line.substr(9);
  }
  return Error(ErrorCode::protocol, spec.host + ": ssh -G reports no hostname");
}

}  // namespace platform
