// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "net/transport.h"
#include "platform/executor.h"
#include "platform/fact_cache.h"
#include "platform/host/host_response.h"
#include "platform/host/script_call.h"
#include "platform/host/systemd_unit.h"
#include "platform/host/unit_binary.h"
#include "platform/record_store.h"
#include "platform/test_servers.h"

#include <map>
#include <memory>

// Executor for server processes, with or without a service manager, either local or reached over
// ssh. Operations are performed by a shell script (host_script.sh), so the host needs only a POSIX
// shell, coreutils, awk, flock and setsid. State is stored in the node's directory on the host,
// which is owned by root if natsctl has root:
//
//   DIR/releases/VERSION/nats-server             a staged release
//   DIR/current, previous                        symlinks to the active and previous releases
//   DIR/releases/VERSION/package, package.deb    if the release came from apt
//   DIR/context                                  the server's user and limits; for a plain process, also
//                                                its environment (stored_context.h)
//   DIR/server                                   "PID START RELEASE", if there is no unit
//   DIR/server.log                               for plain processes
//   DIR/job.log, job.failed, lock, silent        state of the restart job (restart.sh)
//   DIR/config, follows                          state of config reloads (files.sh)
//   DIR/temporary                                PID, start time and name of a temporary node
//
// A systemd unit keeps its own binary path and arguments (see unit_binary.h), and adds these files:
//
//   DIR/program                                  the path of the unit's binary
//   DIR/activating, held, attributes             exist while the binary is being replaced
//
// Root runs only root.sh (invariant I30). Files outside DIR are read as the server's user, and run()
// runs every command as that user, or as nobody if that user is unknown. If a Command::as_server has
// an `input_file`, the server's user executes a copy of it.
//
// Related script subcommands are batched into one round trip. Within a FactCacheScope, a batch also
// prefetches the host state that will be needed next.
//
// If the connection is lost during an operation, the executor tries to reconnect for a limited time
// and checks the state of the host. Each operation is either idempotent or can detect whether it
// took effect.
namespace platform {

class HostExecutor final : public Executor {
 public:
  HostExecutor(const plan::Node& node, std::unique_ptr<net::Transport> transport);

  base::Result<Facts> facts() override;
  base::Result<ServerContext> context() override;
  base::Result<std::string> ask_server_id() override;
  base::Result<findings::Findings> audit(const ConfigSummary& config) override;
  std::string find_package(const std::string& version) override;
  base::Result<findings::Findings> audit_release(const plan::Release& release) override;
  std::vector<std::string> describe_change(const plan::Release& release) override;
  base::Result<void> stage(const plan::Release& release) override;
  base::Result<void> adopt(const std::string& running_version) override;
  base::Result<void> activate(const std::string& version) override;
  base::Result<void> prepare_new_server(const plan::fs::path& data,
                                        const ServerContext& model) override;
  base::Result<void> restart(const RestartSpec& spec) override;
  base::Result<base::ProcessId> start(const StartSpec& spec) override;
  base::Result<void> signal(Signal signal, const base::ProcessId& expected) override;
  base::Result<void> keep_alive() override;
  base::Result<bool> runs(const base::ProcessId& id) override;
  base::Result<ServerExit> find_exit(const base::ProcessId& id) override;
  base::Result<void> remove_unneeded_secrets(bool is_retired) override;
  std::vector<std::string> manual_follow_ups() override;
  void add_runbook_details(plan::ExecutorSpec& spec) override;
  std::string read_output(int lines) override;
  base::Result<base::CommandResult> run(const base::Command& command) override;
  base::Result<Identities> identify(const base::ProcessId& running, const Store& store) override;
  base::Result<plan::fs::path> binary_path(const std::string& version) override;
  std::string digest(const std::string& version) override;
  base::Result<void> forget() override;
  base::Result<std::string> read_file(const plan::fs::path& file) override;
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

  // Reports problems that would prevent restarting a process that has no systemd unit.
  base::Result<findings::Findings> audit_server(const base::ProcessId& id);

  // Returns test servers that run as the server's user.
  base::Result<std::unique_ptr<TestServers>> test_servers(const TestReleases& releases);

 private:
  using Verbs = std::vector<HostQuery>;  // host script subcommands, each with its arguments

  // These functions run one or more subcommands ("verbs") of host_script.sh in a single round trip.
  // The subcommands share the same stdin.
  base::Result<std::vector<HostResponse>> run_verbs(const Verbs& verbs,
                                                    const base::Command& command_options = {});
  base::Result<std::vector<HostResponse>> run_verbs_once(const Verbs& verbs,
                                                         const base::Command& command_options);
  base::Result<HostResponse> run_script(const std::vector<std::string>& arguments,
                                        const base::Command& command_options = {});
  base::Result<void> execute_script(const std::vector<std::string>& arguments,
                                    const base::Command& command_options = {});
  // Runs subcommands of host_script.sh. If the first subcommand needs the dpkg lock, waits a
  // limited time for other processes to release the lock.
  base::Result<HostResponse> run_with_dpkg(Verbs verbs);

  base::Error error(base::ErrorCode code, const std::string& what) const;
  plan::fs::path binary_file(const std::string& version) const;
  std::vector<std::string> server_search_arguments(const std::string& verb) const;
  std::vector<std::string> job_arguments(const std::string& verb,
                                         const base::ProcessId& server = {}) const;
  Verbs with_facts_refresh(Verbs verbs) const;
  Verbs start_report() const;
  base::Result<HostResponse> begin_job(const std::string& verb, const RestartSpec& spec);
  base::Result<HostResponse> wait_for_job(HostResponse response);
  base::Result<ServerExit> find_process_exit(int pid, bool has_rebooted);
  // Returns the file that the server's command line names with one of these flags, or else its config
  // with one of these keys. Returns an empty string if there is none.
  std::string find_server_file(const ServerContext& context,
                               const std::vector<std::string>& flags,
                               const std::vector<std::string>& keys);
  base::Result<UnitBinary> unit_binary(const std::string& planned_version = {});
  base::Result<findings::Findings> audit_directory();
  base::Result<findings::Findings> audit_unit_and_directory();
  SystemdUnit parse_unit(const HostResponse& response) const;  // of the verb `unit`
  void remember_identity(const HostResponse& response);
  base::Result<void> check_own_config();  // call before running a server as natsctl's own user
  base::Result<std::string> login();
  base::Result<base::CommandResult> run_with(ServerContext context,
                                             const base::Command& command,
                                             const Files& files = {});
  base::Result<ServerContext> context_of(const base::ProcessId& id);
  base::Result<nats::Environment> login_variables();
  base::Result<ServerContext> new_context(const ServerContext& model = {});
  bool is_other_user(const std::string& user) const;
  base::Result<ServerContext> next_context();
  base::Result<ServerContext> start_command_context(ServerContext server);
  void read_config(const nats::Environment& variables);
  base::Result<bool> supplies_environment(const ServerContext& server);
  base::Result<ServerContext> context_to_store(const ServerContext& server);
  base::Result<std::optional<ServerContext>> context_to_record(const base::ProcessId& id);
  base::Result<void> record_context(const base::ProcessId& id);
  HostQuery context_writer() const;
  base::Result<void> write_context(const ServerContext& context);
  base::Result<void> stage_package(const plan::Release& release, const std::string& running);
  base::Result<void> stage_binary(const plan::Release& release, const Facts& before);
  base::Result<void> upload(const plan::Release& release, const std::string& sha256);

  plan::Node node_;
  plan::fs::path dir_;
  std::unique_ptr<RecordStore> records_;
  std::unique_ptr<RecordStore> history_;
  std::unique_ptr<net::Transport> transport_;
  std::optional<base::ProcessId> recorded_process_;  // process whose context is already recorded
  ServerContext recorded_context_;                   // context of recorded_process_
  std::optional<ServerContext> prepared_context_;    // of a new server, until it is started
  std::optional<base::ProcessId> seen_process_;      // process found by the last facts() call
  bool has_capabilities_ = false;    // the last audit found them on a server that is not root
  std::string staged_digest_;        // checksum of the most recently staged binary
  std::string staged_stamp_;         // file stamp of the staged binary, if this object uploaded it
  std::string staged_version_;       // version of the staged binary; cleared by activate()
  bool has_partial_upload_ = false;  // as of the last facts() call
  std::string login_;                // natsctl's UID on the host; set by facts()
  std::string identity_;             // the server's last known identity; see privileges.sh
  bool has_job_ = false;             // start() has yet to report the result of the last restart job
  bool has_started_process_ = false;  // has started the server with its stored environment
  bool was_reachable_ = false;        // the host was reachable before, so retries are worthwhile
  std::map<std::string, std::string> packages_;  // results of find_package(), by version
};

// Returns the arguments for a server's next start, restoring secret values from the command line of
// the previous process, `predecessor`. Fails if there are no arguments, because such a server would
// accept unauthenticated clients on port 4222.
base::Result<std::vector<std::string>> next_arguments(const StartSpec& spec,
                                                      const ServerContext& predecessor);

// Returns the exit of a server that the unit of `spec` has started, or nullopt if the journal has no
// record of it. `format` and `started` are those of read_unit_journal().
base::Result<std::optional<ServerExit>> find_unit_exit(net::Transport& transport,
                                                       const plan::ExecutorSpec& spec,
                                                       const std::string& format,
                                                       int pid,
                                                       base::nanoseconds started);

// Fails unless `version` is safe to use as a directory name and in a space-separated list.
base::Result<void> check_release_name(const std::string& version);

// Returns the server ID, as queried from the node's own host. Implements
// ServerControl::ask_server_id() for processes and containers.
base::Result<std::string> ask_host_for_server_id(const plan::Node& node);

}  // namespace platform
