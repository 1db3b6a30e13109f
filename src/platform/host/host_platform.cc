// SPDX-License-Identifier: Apache-2.0
// Servers that are processes on this host or behind ssh, with or without a service manager.
#include "base/files.h"
#include "base/proc.h"
#include "base/shell.h"
#include "net/ssh_tunnel.h"
#include "net/transport.h"
#include "platform/audit.h"
#include "platform/host/host_discovery.h"
#include "platform/host/host_executor.h"
#include "platform/host/host_place.h"
#include "platform/host/host_runbook.h"
#include "platform/platform_table.h"
#include "platform/read_in_chunks.h"

#include <fmt/core.h>

namespace platform {

namespace {

Traits host_traits(const plan::ExecutorSpec& spec) {
  return {.is_behind_ssh = spec.is_remote(),
          .has_foreign_paths = spec.is_remote() || spec.sudo,
          .is_supervised = !spec.service.empty() || !spec.start.empty(),
          .has_custom_start = !spec.start.empty(),
          .takes_plan_arguments = spec.start.empty() && spec.service.empty()};
}

std::unique_ptr<Executor> make_host_executor(const plan::Node& node) {
  const auto& spec = node.executor;
  return std::make_unique<HostExecutor>(
      node, spec.is_remote() ? net::ssh_transport(spec) : net::local_transport());
}

findings::Finding process_not_found(const plan::Node& node) {
  if (node.executor.is_remote()) {
    return kPlanMismatch.at(
        node.name,
        "The server is responding, but its process was not found on executor.host.",
        "Use --sudo or `sudo: true` to see other users' processes, or check executor.host.");
  }
  return kPlanMismatch.at(
      node.name,
      "The server is responding, but its process was not found on this host.",
      "Run natsctl on the server's host as root or as the server's user, or configure `executor` "
      "to connect to that host.");
}

base::Result<void> copy_process_binary(Executor& executor,
                                       const plan::Node& node,
                                       const RunningServer& server,
                                       const plan::fs::path& to) {
  if (node.executor.is_plain_process()) return base::copy_binary(server.id.pid, to);
  const auto run = [&](const std::string& script) -> base::Result<std::string> {
    auto result = TRY(executor.run({.argv = {"sh", "-c", script}, .separate_stderr = true}));
    if (!result.ok()) return base::Error(base::ErrorCode::io, result.errors);
    return std::move(result.output);
  };
  // The server's user cannot inspect a process whose binary has file capabilities.
  const auto binary = TRY(read_in_chunks(run,
                                         fmt::format("(cat /proc/{}/exe || cat {}) 2>/dev/null",
                                                     server.id.pid,
                                                     base::shell_word(server.binary))));
  return base::write_file(to, binary, base::FileMode::executable);
}

base::Result<std::unique_ptr<TestServers>> make_host_test_servers(Executor& executor,
                                                                  const plan::Node&,
                                                                  const TestReleases& releases) {
  return dynamic_cast<HostExecutor&>(executor).test_servers(releases);
}

net::Route host_route(const plan::ExecutorSpec& spec, const std::string& /*host*/) {
  return spec.is_remote() ? net::ssh_route(spec) : net::Route();
}

}  // namespace

Platform host_platform() {
  return {.types = {"process", "ssh"},
          .traits = host_traits,
          .make_executor = make_host_executor,
          .make_runbook = make_host_runbook,
          .locate = locate_host,
          .route = host_route,
          .is_searched = [](const Search& search) { return !search.hosts.empty(); },
          .find_candidates = find_remote_processes,
          .server_not_found = process_not_found,
          .copy_binary = copy_process_binary,
          .make_test_servers = make_host_test_servers};
}

}  // namespace platform
