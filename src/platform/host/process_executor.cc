// SPDX-License-Identifier: Apache-2.0
#include "platform/host/process_executor.h"

#include "base/contains.h"
#include "base/files.h"
#include "base/proc.h"
#include "base/reserve.h"
#include "base/text.h"
#include "net/listeners.h"
#include "platform/go_arch.h"
#include "platform/host/host_response.h"

#include <cerrno>
#include <csignal>
#include <system_error>

#include <fmt/core.h>
#include <sys/utsname.h>
#include <unistd.h>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

int signal_number(Signal signal) {
  switch (signal) {
    case Signal::interrupt:
      return SIGINT;
    case Signal::terminate:
      return SIGTERM;
    case Signal::kill:
      return SIGKILL;
    case Signal::lame_duck:
      return SIGUSR2;  // Source: docs.nats.io/running-a-nats-service/nats_admin/signals
    case Signal::reload:
      return SIGHUP;
    case Signal::reopen_log:
      return SIGUSR1;
  }
  return 0;
}

bool listens_on(int pid, int port) {
  const auto ports = net::read_listening_ports(pid);
  return base::contains(ports, port);
}

}  // namespace

ProcessExecutor::ProcessExecutor(const plan::Node& node)
    : node_(node),
      dir_(node.executor.dir),
      releases_(node.executor.dir),
      host_(node, net::local_transport()) {}

Result<std::optional<base::ProcessId>> ProcessExecutor::find_server() {
  std::erase_if(children_, base::reap);
  if (!dir_.empty()) {
    const auto record = TRY(read_record(dir_));
    if (record && base::is_alive(record->id)) return std::optional(record->id);
  }
  std::error_code failed;
  if (!node_.pid_file.empty() && fs::exists(node_.pid_file, failed)) {
    const auto pid = base::parse_int(base::trim(TRY(base::read_file(node_.pid_file))));
    if (pid && listens_on(static_cast<int>(*pid), node_.client.port))
      return base::identify(static_cast<int>(*pid));
  }
  // A server of this host may have the same port as the node's server on another host. The client
  // address alone does not tell, because it may be an advertised one.
  const bool is_here = net::is_own_host(node_.monitor.host) || net::is_own_host(node_.client.host);
  const auto pid = is_here ? net::listener_on(node_.client) : std::nullopt;
  return pid ? base::identify(*pid) : std::optional<base::ProcessId>();
}

Result<Facts> ProcessExecutor::facts() {
  Facts facts;
  utsname system{};
  ::uname(&system);
  facts.os = base::lower(system.sysname);
  facts.arch = go_arch(system.machine);
  facts.free_bytes = TRY(base::free_space(dir_));
  facts.active_release = releases_.active();
  facts.releases = releases_.versions();
  for (const auto& listener : net::all_listeners())
    facts.busy_ports.push_back(listener.port);
  const auto found = TRY(find_server());
  if (!found) return facts;
  RunningServer server;
  server.id = *found;
  server.binary = base::read_binary_path(found->pid);
  server.command = base::read_command_line(found->pid);
  server.listens = net::read_listening_ports(found->pid);
  const auto record = TRY(read_record(dir_));
  server.release =
      record && record->id == *found ? record->release : releases_.release_of(server.binary);
  facts.running = std::move(server);
  return facts;
}

Result<ServerContext> ProcessExecutor::next_context() {
  const auto file = dir_ / "context";
  std::error_code failed;
  if (fs::exists(file, failed)) return ServerContext::read(TRY(base::read_file(file)));
  return host_.new_context();
}

Result<ServerContext> ProcessExecutor::context() {
  const auto found = TRY(find_server());
  return found ? host_.context_of(*found) : next_context();
}

// Records the context of a process. Once per process is enough, because it does not change.
Result<void> ProcessExecutor::record_context(const base::ProcessId& id) {
  if (recorded_process_ == id) return {};
  const auto context = TRY(host_.context_of(id));
  // start.sh runs without an environment. A server that hangs there has natsctl's context, not yet
  // its own.
  if (context.environment.empty()) return {};
  TRY(write_file(dir_ / "context", context.text(), true));
  recorded_process_ = id;
  return {};
}

Result<findings::Findings> ProcessExecutor::audit(const ConfigSummary& /*config*/) {
  const auto found = TRY(find_server());
  if (!found) return findings::Findings();
  return host_.audit_server(*found);
}

Result<void> ProcessExecutor::stage(const plan::Release& release) {
  return releases_.stage(release);
}

Result<void> ProcessExecutor::adopt(const std::string& running_version) {
  const auto found = TRY(find_server());
  if (!found) return {};
  const auto record = TRY(read_record(dir_));
  if (record && record->id == *found) return {};
  TRY(releases_.stage_running(found->pid, running_version));
  TRY(releases_.activate(running_version));
  TRY(record_context(*found));
  return write_record(dir_, {*found, running_version});
}

Result<void> ProcessExecutor::prepare_new_server(const plan::fs::path& /*data*/,
                                                 const ServerContext& /*model*/) {
  std::error_code failed;
  fs::permissions(dir_, fs::perms::owner_all, failed);
  if (failed) return Error(ErrorCode::io, dir_.string() + ": chmod failed: " + failed.message());
  return {};
}

Result<void> ProcessExecutor::activate(const std::string& version) {
  return releases_.activate(version);
}

Result<void> ProcessExecutor::revert() {
  return releases_.revert();
}

Result<base::ProcessId> ProcessExecutor::start(const StartSpec& spec) {
  if (const auto running = TRY(find_server())) {
    return Error(
        ErrorCode::refused,
        fmt::format("{}: a server is already running, pid {}; it was restarted by someone else",
                    node_.name,
                    running->pid));
  }
  const auto version = releases_.active();
  if (version.empty()) return Error(ErrorCode::not_found, node_.name + ": no release is active");
  std::vector<std::string> argv = {TRY(releases_.program(version)).string()};
  const auto script = dir_ / "start.sh";
  const auto context = TRY(next_context());
  const auto args = TRY(next_arguments(spec, context));
  argv.insert(argv.end(), args.begin(), args.end());
  TRY(write_file(script, start_script(context, argv, Output::as_before), true));
  const int pid = TRY(base::start_detached({.argv = {"/bin/sh", script.string()},
                                            .log = dir_ / "server.log",
                                            .directory = {},
                                            .environment = std::vector<std::string>()}));
  const auto id = base::identify(pid);
  if (!id) {
    base::reap(pid);
    return Error(ErrorCode::io,
                 fmt::format("{}: the server exited immediately: {}", node_.name, last_output(5)));
  }
  children_.push_back(pid);
  TRY(write_record(dir_, {*id, version}));
  return *id;
}

Result<void> ProcessExecutor::signal(Signal signal, const base::ProcessId& expected) {
  if (!base::is_alive(expected)) {
    return Error(ErrorCode::not_found,
                 fmt::format("{}: process {} is no longer running", node_.name, expected.pid));
  }
  if (stops_server(signal)) TRY(record_context(expected));
  if (::kill(expected.pid, signal_number(signal)) != 0) {
    return Error(ErrorCode::refused,
                 fmt::format("{}: process {} cannot be signaled: {}",
                             node_.name,
                             expected.pid,
                             std::generic_category().message(errno)));
  }
  return {};
}

Result<bool> ProcessExecutor::runs(const base::ProcessId& id) {
  std::erase_if(children_, base::reap);
  return base::is_alive(id);
}

std::string ProcessExecutor::last_output(int lines) {
  return host_.last_output(lines);
}

Result<base::CommandResult> ProcessExecutor::run(const base::Command& command) {
  return command.as_server ? host_.run_with(TRY(context()), command) : base::run_command(command);
}

Result<fs::path> ProcessExecutor::program(const std::string& version) {
  return releases_.program(version);
}

Result<void> ProcessExecutor::forget() {
  if (const auto running = TRY(find_server())) {
    return Error(ErrorCode::refused,
                 fmt::format("{}: the server is still running, pid {}", node_.name, running->pid));
  }
  TRY(releases_.remove());
  base::release_replacement(dir_ / kRecord);
  for (const auto* name : {kRecord, "context", "start.sh", "server.log"})
    TRY(remove_file(dir_ / name));
  base::remove_stale_files(dir_);
  std::error_code not_empty;
  fs::remove(dir_, not_empty);
  return {};
}

Result<std::string> ProcessExecutor::read_file(const fs::path& file) {
  return base::read_file(file);
}

Result<void> ProcessExecutor::write_file(const fs::path& file,
                                         const std::string& text,
                                         bool secret) {
  TRY(create_shared_directory(file.parent_path()));
  return base::write_file(file, text, secret ? base::FileMode::secret : base::FileMode::shared);
}

Result<void> ProcessExecutor::remove_file(const fs::path& file) {
  std::error_code failed;
  fs::remove(file, failed);
  if (failed)
    return Error(ErrorCode::io, file.string() + ": cannot be removed: " + failed.message());
  return {};
}

Result<void> ProcessExecutor::take_lease(const Lease& lease, base::WallTime now) {
  TRY(host_.take_lease(lease, now));
  // start() writes this file while the server is down, which must not fail on a full disk.
  TRY(create_shared_directory(dir_));
  return base::reserve_replacement(dir_ / kRecord);
}

Result<std::optional<Executor::Lease>> ProcessExecutor::read_lease() {
  return host_.read_lease();
}

Result<void> ProcessExecutor::release_lease(const std::string& owner) {
  const auto held = TRY(host_.read_lease());
  if (held && held->owner == owner) base::release_replacement(dir_ / kRecord);
  base::remove_stale_files(dir_);  // of a natsctl that was killed during its last write
  return host_.release_lease(owner);
}

}  // namespace platform
