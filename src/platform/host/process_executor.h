// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/host/host_executor.h"
#include "platform/host/process_record.h"
#include "platform/host/release_store.h"

#include <memory>

// Executor for servers that are plain processes of this host. State is stored in the node's
// directory:
//
//   DIR/releases, current, previous   see release_store.h
//   DIR/server.json                   the managed process, see process_record.h
//   DIR/context, start.sh             context for the next server, see server_context.h
//   DIR/server.log                    output of servers whose predecessor did not write to a file
//
// Finds the server by its record, else by the plan's PID file, else by its client port. A PID from
// a file is valid only if that process listens on the client port, because the file may be stale.
namespace platform {

class ProcessExecutor final : public Executor {
 public:
  explicit ProcessExecutor(const plan::Node& node);

  base::Result<Facts> facts() override;
  base::Result<ServerContext> context() override;
  base::Result<findings::Findings> audit(const ConfigSummary& config) override;

  std::vector<std::string> describe_change(const plan::Release& /*release*/) override {
    return {kRestartsFromCopy};
  }

  base::Result<void> stage(const plan::Release& release) override;
  base::Result<void> adopt(const std::string& running_version) override;
  base::Result<void> activate(const std::string& version) override;
  base::Result<void> revert() override;
  base::Result<void> prepare_new_server(const plan::fs::path& data,
                                        const ServerContext& model) override;
  base::Result<base::ProcessId> start(const StartSpec& spec) override;
  base::Result<void> signal(Signal signal, const base::ProcessId& expected) override;
  base::Result<bool> runs(const base::ProcessId& id) override;
  std::string last_output(int lines) override;
  base::Result<base::CommandResult> run(const base::Command& command) override;
  base::Result<plan::fs::path> program(const std::string& version) override;
  base::Result<void> forget() override;
  base::Result<std::string> read_file(const plan::fs::path& file) override;
  base::Result<void> write_file(const plan::fs::path& file,
                                const std::string& text,
                                bool secret) override;
  base::Result<void> remove_file(const plan::fs::path& file) override;
  base::Result<void> take_lease(const Lease& lease, base::WallTime now) override;
  base::Result<std::optional<Lease>> read_lease() override;
  base::Result<void> release_lease(const std::string& owner) override;

 private:
  base::Result<std::optional<base::ProcessId>> find_server();
  base::Result<ServerContext> next_context();
  base::Result<void> record_context(const base::ProcessId& id);

  plan::Node node_;
  plan::fs::path dir_;
  ReleaseStore releases_;
  HostExecutor host_;  // for operations that use the host script locally too
  std::optional<base::ProcessId> recorded_process_;  // process whose context is already recorded
  std::vector<int> children_;  // started by this object and not reaped yet; servers may outlive it
};

}  // namespace platform
