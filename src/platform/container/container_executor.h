// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/container/compose_project.h"
#include "platform/container/container_files.h"
#include "platform/container/container_images.h"
#include "platform/container/container_record.h"
#include "platform/container/container_restart.h"
#include "platform/container/container_spec.h"
#include "platform/container/container_unit.h"
#include "platform/container/engine.h"
#include "platform/executor.h"

#include <memory>
#include <optional>
#include <string>

// Executor for servers in Docker or Podman containers, either local or reached over ssh. A release
// is an image. For a Compose service, natsctl edits the image in the project's files and lets
// Compose recreate the container (compose_project.h). For a Podman container created by a systemd
// unit, a drop-in selects the image (container_unit.h). Any other container is replaced by a clone
// with the new image (container_spec.h). In all cases, a detached script stops the old server and
// starts the new one (container_restart.h).
//
// A container keeps its command line; audit() only compares it with the arguments in the plan. A
// container's image is fixed too, so activate() does not affect `docker start` or the restart
// policy.
//
// A new container also gets the files that were added to the old one (added_files.h). If its owner
// would start it without them, restart() refuses before it stops the server (container_start.h).
//
// Paths under the node's directory refer to the container's host, which is accessed through `host`.
// All other paths refer to the container and are read-only. If argv[0] is an image, run() uses a
// short-lived container (container_images.h).
//
// If the container runtime restarts during a call, the call returns an error and can be retried.
namespace platform {

class ContainerExecutor final : public Executor {
 public:
  ContainerExecutor(const plan::Node& node,
                    std::unique_ptr<Engine> engine,
                    std::unique_ptr<Executor> host);

  base::Result<Facts> facts() override;
  base::Result<ServerContext> context() override;
  base::Result<std::string> ask_server_id() override;
  base::Result<findings::Findings> audit(const ConfigSummary& config) override;
  base::Result<findings::Findings> audit_release(const plan::Release& release) override;
  std::vector<std::string> describe_change(const plan::Release& release) override;
  base::Result<bool> sync_files(const std::vector<std::string>& files) override;
  base::Result<void> stage(const plan::Release& release) override;
  base::Result<void> adopt(const std::string& running_version) override;
  base::Result<void> activate(const std::string& version) override;
  base::Result<void> restart(const RestartSpec& spec) override;
  void end_change() override;
  base::Result<base::ProcessId> start(const StartSpec& spec) override;
  base::Result<void> signal(Signal signal, const base::ProcessId& expected) override;
  base::Result<bool> runs(const base::ProcessId& id) override;
  base::Result<ServerExit> find_exit(const base::ProcessId& id) override;
  std::vector<std::string> manual_follow_ups() override;
  std::string read_output(int lines) override;
  base::Result<base::CommandResult> run(const base::Command& command) override;
  base::Result<Identities> identify(const base::ProcessId& running, const Store& store) override;
  base::Result<plan::fs::path> binary_path(const std::string& version) override;
  std::string digest(const std::string& version) override;
  base::Result<void> forget() override;
  base::Result<std::string> read_file(const plan::fs::path& file) override;
  plan::fs::path path_on_host(const plan::fs::path& file) override;
  base::Result<base::WallTime> change_time(const plan::fs::path& file) override;
  base::Result<void> write_file(const plan::fs::path& file,
                                const std::string& text,
                                bool secret) override;
  base::Result<void> remove_file(const plan::fs::path& file) override;
  base::Result<base::CommandResult> run_with_files(const base::Command& command,
                                                   const Files& files) override;
  base::Result<void> change_files(FileOperation operation, const FileChange& change) override;
  base::Result<void> reload_when_routes_close(const base::ProcessId& server,
                                              const std::set<int>& ports) override;

  RecordStore* records() override { return records_.get(); }

  RecordStore* history() override { return history_.get(); }

 private:
  base::Result<std::optional<Container>> running();
  base::Result<std::optional<Container>>
  member();  // nullopt only while the container's unit is stopped
  base::Result<Container> container();
  base::Result<ContainerRecord> record();
  base::Result<void> write_record(const ContainerRecord& record);
  std::vector<int> listening_ports(const Container& container, const RestartState& state);
  base::Result<void> fetch(const plan::Release& release);
  std::string name_of(const ContainerRecord::Staged& staged);

  // Returns the container's Compose project, or nullopt if Compose does not manage it.
  base::Result<std::optional<ComposeProject>> compose_project();

  // Returns the inline files that Compose will replace when it next starts the container.
  base::Result<Files> pending_files(const Container& current);

  // Returns the container as a model for another one. See with_podman_details().
  base::Result<Container> model_of(const Container& container);

  base::Result<findings::Findings> audit_next_start(const Container& current,
                                                    const RestartState& state);

  base::Result<void> select_image(const Activation& activation);
  base::Result<void> rename(const Container& container, const std::string& name);
  base::Result<void> remove_others(const std::string& kept_id = {});
  base::Result<std::string> prepare_copy(const Container& model, const Activation& activation);
  base::Result<RestartJob> prepare(const std::optional<Container>& current,
                                   const RestartState& state);
  base::Error not_running(const base::ProcessId& id) const;

  bool is_podman() const { return node_.executor.type == "podman"; }

  base::Result<ContainerFiles> files();
  bool is_host_file(const plan::fs::path& file) const;

  plan::Node node_;
  plan::fs::path dir_;
  std::string name_;
  std::unique_ptr<Engine> engine_;
  std::unique_ptr<Executor> host_;
  ContainerImages images_;
  ContainerRestart restart_;
  std::unique_ptr<RecordStore> records_;
  std::unique_ptr<RecordStore> history_;
  std::unique_ptr<ContainerUnit> unit_;  // nullptr unless a systemd unit starts the container
};

// Returns an executor for accessing files, checking ports and running commands on the host that
// runs the node's container. This executor does not manage a server.
std::unique_ptr<Executor> engine_host_executor(const plan::Node& node);

}  // namespace platform
