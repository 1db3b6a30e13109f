// SPDX-License-Identifier: Apache-2.0
// Servers in Docker or Podman containers, on this host or behind ssh.
#include "base/files.h"
#include "base/text.h"
#include "plan/temp_node.h"
#include "platform/audit.h"
#include "platform/container/container_discovery.h"
#include "platform/container/container_executor.h"
#include "platform/container/container_names.h"
#include "platform/container/container_place.h"
#include "platform/container/container_runbook.h"
#include "platform/host/script_call.h"
#include "platform/host/test_processes.h"
#include "platform/platform_table.h"
#include "platform/server_binary.h"

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

Traits container_traits(const plan::ExecutorSpec& spec) {
  return {.uses_images = true,
          .is_behind_ssh = spec.is_remote(),
          .has_foreign_paths = true,
          .has_own_network = true,
          .is_supervised = true};
}

std::unique_ptr<Executor> make_container_executor(const plan::Node& node) {
  return std::make_unique<ContainerExecutor>(
      node, make_engine(node.executor), engine_host_executor(node));
}

findings::Finding container_not_running(const plan::Node& node) {
  return kPlanMismatch.at(node.name,
                          "A server is responding, but the node's container is not running.",
                          "Check executor.container and the node's addresses in the plan.");
}

// Reads the server binary from a container. The command line may omit its directory, and may
// contain other paths, such as those of an init process and the config.
Result<std::string> read_binary(ContainerFiles container, const std::vector<std::string>& command) {
  std::vector<std::string> files;
  for (const auto& word : command) {
    if (word.starts_with('-') && word != "--") break;
    if (word.starts_with('/')) files.push_back(word);
  }
  // Locations in the official scratch and Alpine images.
  files.insert(files.end(), {"/nats-server", "/usr/local/bin/nats-server", "/usr/bin/nats-server"});
  for (const auto& file : files) {
    auto content = container.read(file);
    if (content ? is_server_binary(file, *content) : content.error().code != ErrorCode::not_found)
      return content;
  }
  return Error(ErrorCode::refused, "the image has no binary at " + base::join(files, ", "));
}

// Copies the binary from the image, not from the running container: the server can modify its own
// container, and the copy will run outside of it (I30).
Result<void> copy_container_binary(Executor& executor,
                                   const plan::Node& node,
                                   const RunningServer& server,
                                   const plan::fs::path& to) {
  const auto engine = make_engine(node.executor);
  const auto copy = [&](const std::string& name) -> Result<void> {
    const auto binary = TRY(read_binary({*engine, executor, {name, name}}, server.command));
    return base::write_file(to, binary, base::FileMode::executable);
  };
  const auto spec =
      base::Json::object({{"Image", server.binary.string()}, {"Cmd", server.command}});
  return ContainerImages(*engine, node).with_trial(spec, copy);
}

// Like the temporary node, test servers run as processes on the engine's host, with binaries from the
// images. A container could not expire by itself.
Result<std::unique_ptr<TestServers>> make_container_test_servers(Executor& executor,
                                                                 const plan::Node& member,
                                                                 const TestReleases& releases) {
  const auto running = TRY(executor.facts()).running;
  if (!running) return Error(ErrorCode::not_found, member.name + ": no server is running");
  const auto binary_of = [&](const plan::fs::path& image) {
    auto server = *running;
    server.binary = image;
    return TestBinary{.fetch = [member, server](const plan::fs::path& to) {
      return copy_container_binary(*make_container_executor(member), member, server, to);
    }};
  };
  return make_test_processes(plan::process_on_host_of(member.executor),
                             kNobody,
                             binary_of(running->binary),
                             binary_of(TRY(executor.binary_path(releases.target))));
}

Result<findings::Findings> audit_container_orchestrator(const plan::Node& node) {
  const auto engine = make_engine(node.executor);
  const auto container = TRY(inspect_member(*engine, node.executor.container));
  const auto orchestrator = container ? orchestrator_of(*container) : std::nullopt;
  if (!orchestrator) return findings::Findings();
  return findings::Findings{kManagedContainer.at(
      node.name, "The container is managed by " + orchestrator->name + ".", orchestrator->remedy)};
}

bool names_containers(const Search& search) {
  return !search.containers.empty() || !search.project.empty();
}

}  // namespace

Platform container_platform() {
  return {.types = {"docker", "podman"},
          .traits = container_traits,
          .make_executor = make_container_executor,
          .make_runbook = make_container_runbook,
          .locate = locate_container,
          .route = container_route,
          .is_searched = names_containers,
          .find_candidates = find_containers,
          .server_not_found = container_not_running,
          .copy_binary = copy_container_binary,
          .make_test_servers = make_container_test_servers,
          .audit_orchestrator = audit_container_orchestrator};
}

}  // namespace platform
