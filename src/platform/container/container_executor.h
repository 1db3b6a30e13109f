// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/container/compose_project.h"
#include "platform/container/container_files.h"
#include "platform/container/container_images.h"
#include "platform/container/container_record.h"
#include "platform/container/container_set.h"
#include "platform/container/container_spec.h"
#include "platform/container/container_unit.h"
#include "platform/container/engine.h"
#include "platform/executor.h"

#include <memory>
#include <optional>
#include <string>

// Executor for servers in Docker or Podman containers, on this host or on one behind ssh. A release
// is an image. If the container belongs to a Compose project, changing the release edits the image in
// the project's files and lets Compose recreate the container (compose_project.h). Any other container
// is replaced by a copy with the new image (container_set.h), and so is one that Compose fails to
// recreate. The model of a copy is kept, stopped, until the run releases its lease.
//
// A container keeps its command line. The arguments in the plan are only compared with it
// (audit()).
//
// The engine must not restart a server that natsctl stops. With Docker, signal() disables the
// container's restart policy and start() restores it. Podman needs another way (podman_stop.h).
//
// If a systemd unit creates a Podman container, natsctl works through the unit: it starts the
// container, selects the image of another release, and is held while the server drains
// (container_unit.h).
//
// State is stored in the node's directory on the engine's host, which is accessed through
// `host`:
//
//   DIR/container.json   see container_record.h
//
// Paths below DIR refer to that host, all other paths to the container. run() with an image as the
// first word uses a separate temporary container, NAME.natsctl-trial, with the server's mounts
// (read-only) and without a network.
//
// During start() there are moments in which no container has the node's name. If natsctl is killed
// then, the next start() continues from the containers that exist. If the engine restarts during a
// call, the call returns an error and can be repeated.
namespace platform {

class ContainerExecutor final : public Executor {
 public:
  ContainerExecutor(const plan::Node& node,
                    std::unique_ptr<Engine> engine,
                    std::unique_ptr<Executor> host);

  base::Result<Facts> facts() override;
  base::Result<ServerContext> context() override;
  base::Result<findings::Findings> audit(const ConfigSummary& config) override;
  base::Result<findings::Findings> audit_release(const plan::Release& release) override;
  std::vector<std::string> describe_change(const plan::Release& release) override;
  void add_runbook_details(plan::ExecutorSpec& spec) override;
  base::Result<void> stage(const plan::Release& release) override;
  base::Result<void> adopt(const std::string& running_version) override;
  base::Result<void> activate(const std::string& version) override;
  base::Result<void> revert() override;
  base::Result<base::ProcessId> start(const StartSpec& spec) override;
  base::Result<void> signal(Signal signal, const base::ProcessId& expected) override;
  base::Result<bool> runs(const base::ProcessId& id) override;
  std::vector<std::string> manual_follow_ups() override;
  std::string last_output(int lines) override;
  base::Result<base::CommandResult> run(const base::Command& command) override;
  base::Result<plan::fs::path> program(const std::string& version) override;
  base::Result<void> forget() override;
  base::Result<std::string> read_file(const plan::fs::path& file) override;
  base::Result<base::WallTime> change_time(const plan::fs::path& file) override;
  base::Result<void> write_file(const plan::fs::path& file,
                                const std::string& text,
                                bool secret) override;
  base::Result<void> remove_file(const plan::fs::path& file) override;
  base::Result<void> take_lease(const Lease& lease, base::WallTime now) override;
  base::Result<std::optional<Lease>> read_lease() override;
  base::Result<void> release_lease(const std::string& owner) override;

 private:
  base::Result<std::optional<Container>> find(const std::string& name);
  base::Result<ContainerSet> container_set();
  base::Result<std::optional<Container>> running();  // under any of its names
  // the node's container; between two renames, the one it is derived from
  base::Result<Container> container();
  base::Result<ContainerRecord> record();
  base::Result<void> write_record(const ContainerRecord& record);
  std::vector<int> listening_ports(const Container& container, const ContainerRecord& record);
  base::Result<void> fetch(const plan::Release& release);
  std::string name_of(const ContainerRecord::Staged& staged);
  base::Result<void> force_remove(const std::string& name);
  base::Result<void> apply_changes(const std::vector<ContainerChange>& changes,
                                   const ContainerRecord& record);
  base::Result<void> create(const Container& model, const ContainerRecord& record);
  base::Result<void> replace(const ContainerRecord& record);

  // absent for a container that Compose does not manage
  base::Result<std::optional<ComposeProject>> compose_project();
  base::Result<std::optional<Container>> compose_replacement();
  base::Result<void> settle_compose_replacement();
  base::Result<void> recreate_through_compose(const ContainerRecord& record);

  bool is_podman() const { return node_.executor.type == "podman"; }

  base::Result<base::ProcessId> start_through_unit(ContainerRecord record);
  base::Result<void> hold(const Container& container);
  base::Result<void> record_drain(const Container& container);
  base::Result<void> restore(const Container& container, ContainerRecord& record);
  base::Result<ContainerFiles> files();
  bool is_host_file(const plan::fs::path& file) const;

  plan::Node node_;
  plan::fs::path dir_;
  std::string name_;
  std::unique_ptr<Engine> engine_;
  std::unique_ptr<Executor> host_;
  ContainerImages images_;
  std::unique_ptr<ContainerUnit> unit_;  // nullptr if the engine starts the container itself
};

// Returns an executor for the host of a container engine. It provides files, ports and commands,
// but no server.
std::unique_ptr<Executor> engine_host_executor(const plan::Node& node);

}  // namespace platform
