// SPDX-License-Identifier: Apache-2.0
#include "platform/host/host_executor.h"

#include "base/files.h"
#include "base/shell.h"
#include "base/text.h"
#include "base/text_file.h"
#include "base/wait.h"
#include "nats/arguments.h"
#include "net/dialer.h"
#include "net/listeners.h"
#include "net/ssh_timeouts.h"
#include "plan/secret_arguments.h"
#include "platform/host/host_exit.h"
#include "platform/host/host_files.h"
#include "platform/host/host_record_store.h"
#include "platform/host/process_audit.h"
#include "platform/host/stored_context.h"
#include "platform/host/test_processes.h"
#include "platform/last_output.h"
#include "platform/varz_request.h"
#include "platform/version_line.h"

#include <functional>

#include <fmt/core.h>
#include <unistd.h>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

constexpr base::nanoseconds kReconnectTimeout =
    std::chrono::seconds(20);  // for a flapping link or a restarting sshd
constexpr base::nanoseconds kReconnectInterval = std::chrono::seconds(1);
constexpr base::nanoseconds kJobStartTimeout = std::chrono::minutes(5);
constexpr base::nanoseconds kJournalTimeout = std::chrono::seconds(2);
constexpr int kMaxErrorLines = 5;
constexpr std::size_t kFilePartBytes = 1'000'000;  // fits into the output of a command
constexpr std::size_t kMaxFileParts = base::limits::kRemoteFile.value / kFilePartBytes + 1;
constexpr const char* kWorkerUser = "65530";  // see enter.sh
constexpr const char* kDefaultPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

std::string to_string(const base::ProcessId& id) {
  return fmt::format("process {}", id.pid);
}

base::Command with_input(std::string text) {
  base::Command command;
  command.input = std::move(text);
  return command;
}

// Wraps `script` so that the files exist while it runs. printf is a shell builtin, so the contents
// do not appear in the process list.
std::string with_files(const Files& files, const std::string& script) {
  if (files.empty()) return script;
  // dash does not run the EXIT trap after a signal.
  auto text = fmt::format(
      "umask 077\nmkdir {0} || exit\ntrap 'rm -rf {0}' EXIT\ntrap exit HUP INT PIPE TERM\n",
      files.begin()->first.parent_path().string());
  for (const auto& [file, content] : files)
    text += fmt::format("printf %s {} >{} || exit\n", base::shell_word(content), file.string());
  return text + "(\n" + script + "\n)\n";
}

// Returns the IDENTITY argument for privileges.sh; empty if the context has no user.
std::string identity_of(const ServerContext& context) {
  if (context.attribute("user").empty()) return {};
  return fmt::format("{}:{}:{}:{}",
                     context.attribute("user"),
                     context.attribute("group"),
                     context.attribute("groups"),
                     context.attribute("capabilities"));
}

// Returns the attributes that define the privileges of a process.
std::string privileges_of(const ServerContext& context) {
  std::string lines;
  for (const std::string name :
       {"user", "group", "groups", "capabilities", "bounding", "no-new-privileges"}) {
    const auto value = context.attribute(name);
    if (!value.empty() || (name == "groups" && !lines.empty())) lines += name + " " + value + "\n";
  }
  return lines;
}

std::string whole_seconds(base::nanoseconds duration) {
  return std::to_string(std::chrono::ceil<std::chrono::seconds>(duration).count());
}

// Parses "2026-12-26 02:27:30.123456789 +0000". If the file system or `stat` has only whole
// seconds, returns the end of that second.
std::optional<base::WallTime> parse_stat_time(const std::string& line) {
  const auto words = base::split(line, ' ');
  if (words.size() < 2) return std::nullopt;
  const auto time = base::parse_time(words[0] + "T" + words[1] + "Z");
  if (!time) return std::nullopt;
  const bool is_whole_second = std::chrono::floor<std::chrono::seconds>(*time) == *time;
  return is_whole_second ? *time + std::chrono::seconds(1) : *time;
}

}  // namespace

Result<std::optional<ServerExit>> find_unit_exit(net::Transport& transport,
                                                 const plan::ExecutorSpec& spec,
                                                 const std::string& format,
                                                 int pid,
                                                 base::nanoseconds started) {
  std::optional<ExitEvidence> evidence;
  // systemd logs the exit only after ExecStop has returned.
  const auto is_complete = [&]() -> Result<bool> {
    const auto journal = TRY(run_host_script(
        transport, spec, {"journal", spec.service, std::to_string(kExitLogLines), format}));
    evidence = read_unit_journal(journal.text(), pid, started);
    return !evidence || evidence->status || evidence->has_rebooted;
  };
  const bool has_exit = TRY(base::wait_until({.timeout = kJournalTimeout}, is_complete));
  if (!evidence) return std::optional<ServerExit>();
  const auto exit = classify_exit(*evidence);
  // Without the message of systemd, a log that just ends is no evidence of a crash.
  if (!has_exit && exit == ServerExit{ExitCause::crash}) return std::optional<ServerExit>();
  return std::optional(exit);
}

Result<std::string> ask_host_for_server_id(const plan::Node& node) {
  const bool asks_monitoring = node.monitor && !node.monitor_tls;
  const auto& address = asks_monitoring ? node.monitor : node.client;
  const auto& spec = node.executor;
  if (!spec.is_remote() && (net::is_own_host(address.host) || address.host == spec.container))
    return std::string();
  const plan::ExecutorSpec login{.type = "ssh", .host = spec.host, .ssh_config = spec.ssh_config};
  const auto transport = spec.is_remote() ? net::ssh_transport(login) : net::local_transport();
  return TRY(run_host_script(*transport,
                             login,
                             {"server-id",
                              std::to_string(address.port),
                              proc_net_address(address.host) + "?",
                              asks_monitoring ? varz_request(node) : ""}))
      .value("id");
}

Result<std::vector<std::string>> next_arguments(const StartSpec& spec,
                                                const ServerContext& predecessor) {
  if (spec.args.empty())
    return Error(ErrorCode::invalid, "the plan has neither `config` nor `args` for this server");
  return plan::with_secrets(spec.args, predecessor.arguments);
}

HostExecutor::HostExecutor(const plan::Node& node, std::unique_ptr<net::Transport> transport)
    : node_(node),
      dir_(node.executor.dir),
      records_(make_process_record_store(node)),
      history_(make_process_record_store(node, Document::history)),
      transport_(std::move(transport)) {}

Error HostExecutor::error(ErrorCode code, const std::string& what) const {
  return {code, node_.executor.is_remote() ? transport_->host() + ": " + what : what};
}

Result<std::vector<HostResponse>> HostExecutor::run_verbs_once(
    const Verbs& verbs, const base::Command& command_options) {
  auto responses = send_verbs(*transport_, node_.executor, verbs, command_options);
  was_reachable_ = was_reachable_ || responses || responses.error().code != ErrorCode::timeout;
  return responses;
}

Result<std::vector<HostResponse>> HostExecutor::run_verbs(const Verbs& verbs,
                                                          const base::Command& command_options) {
  Result<std::vector<HostResponse>> responses = std::vector<HostResponse>();
  const auto is_final = [&] {
    responses = run_verbs_once(verbs, command_options);
    // The time to reconnect is granted once per outage, not to each command.
    return responses || responses.error().code != ErrorCode::timeout || !was_reachable_ ||
           net::ssh_outage_duration(node_.executor.host) >= kReconnectTimeout ||
           net::tunnel_status(std::vector{node_}).is_lost();
  };
  TRY(base::wait_until({"waiting for the connection to " + transport_->host(),
                        kReconnectTimeout,
                        kReconnectInterval},
                       is_final));
  return responses;
}

Result<HostResponse> HostExecutor::run_script(const std::vector<std::string>& arguments,
                                              const base::Command& command_options) {
  return TRY(run_verbs({arguments}, command_options)).front();
}

// Appends the "facts" verb to refresh the cache, because the step after a change needs new facts.
HostExecutor::Verbs HostExecutor::with_facts_refresh(Verbs verbs) const {
  if (is_caching_facts() && node_.executor.container.empty())
    verbs.push_back(job_arguments("facts"));
  return verbs;
}

Result<void> HostExecutor::execute_script(const std::vector<std::string>& arguments,
                                          const base::Command& command_options) {
  TRY(run_script(arguments, command_options));
  return {};
}

// Returns a verb that searches for the node's server, with its arguments: DIR PORT HOST PIDFILE
// UNIT.
std::vector<std::string> HostExecutor::server_search_arguments(const std::string& verb) const {
  // Behind ssh, the address in the plan may differ from the server's own.
  const auto host = proc_net_address(node_.client.host) + (node_.executor.is_remote() ? "?" : "");
  // Search by port only if the node is on this host: an unrelated server may use the same port.
  // Check the monitoring address too, because the client address may be an advertised one.
  const bool is_there = node_.executor.is_remote() || net::is_own_host(node_.monitor.host) ||
                        net::is_own_host(node_.client.host);
  return {verb,
          dir_.string(),
          std::to_string(is_there ? node_.client.port : 0),
          host,
          node_.pid_file.string(),
          node_.executor.service};
}

// Returns server_search_arguments() followed by MONITOR_PORT PID START.
std::vector<std::string> HostExecutor::job_arguments(const std::string& verb,
                                                     const base::ProcessId& server) const {
  auto arguments = server_search_arguments(verb);
  arguments.insert(arguments.end(),
                   {std::to_string(node_.monitor.port),
                    std::to_string(server.pid),
                    std::to_string(server.start_ticks)});
  return arguments;
}

Result<Facts> HostExecutor::facts() {
  Verbs verbs = {job_arguments("facts")};
  if (is_caching_facts() && node_.executor.container.empty() &&
      !find_cached_response(node_.executor, verbs.front())) {
    if (!staged_version_.empty()) verbs.push_back({"size", binary_file(staged_version_).string()});
    // The context is often not needed, so prefetch it only where that saves a round trip, or
    // where a server that was seen before has yet to be adopted.
    if (node_.executor.is_remote() ? !recorded_process_ || recorded_process_ != seen_process_
                                   : seen_process_ && !recorded_process_)
      verbs.push_back({"found-context"});
  }
  const auto response = TRY(run_verbs(verbs)).front();
  login_ = response.value("login");
  has_partial_upload_ = response.is_set("partial");
  remember_identity(response);
  seen_process_ = response.process();
  auto found = read_facts(response, dir_);
  // Without its environment, natsctl cannot start the process, as if it had never adopted it.
  if (response.is_set("reduced") && node_.executor.start.empty()) found.active_release.clear();
  return found;
}

Result<std::string> HostExecutor::ask_server_id() {
  return ask_host_for_server_id(node_);
}

// The identity is never cleared, so a server cannot gain natsctl's privileges by exiting at the
// right moment.
void HostExecutor::remember_identity(const HostResponse& response) {
  if (auto identity = response.value("identity"); !identity.empty())
    identity_ = std::move(identity);
}

Result<std::string> HostExecutor::login() {
  if (login_.empty()) TRY(facts());
  return login_;
}

// Returns whether natsctl passes the environment of `server` on to the next one. The operator's start
// command runs as natsctl's user, so it must not inherit anything that another unprivileged user controls.
Result<bool> HostExecutor::supplies_environment(const ServerContext& server) {
  if (!node_.executor.service.empty()) return false;
  if (node_.executor.start.empty()) return true;
  const auto user = server.attribute("user");
  return user.empty() || user == "0" || user == TRY(login());
}

// Returns the context for the operator's start command.
Result<ServerContext> HostExecutor::start_command_context(ServerContext server) {
  if (!is_reduced(server) && TRY(supplies_environment(server))) {
    server.remove_supervisor_attributes();
    return server;
  }
  // The command may pass its variables on to the server, so the config must not select any.
  ServerContext context;
  context.environment = new_environment(TRY(login_variables()), [](const nats::Environment&) {});
  context.directory = "/";
  return context;
}

Result<ServerContext> HostExecutor::context_of(const base::ProcessId& id) {
  if (is_caching_facts() && recorded_process_ == id) return recorded_context_;
  constexpr std::string_view kTrailer = "\nwhole";
  const auto header = fmt::format("{} {}\n", id.pid, id.start_ticks);
  if (const auto found = find_cached_response(node_.executor, {"found-context"});
      found && found->starts_with(header) && found->ends_with(kTrailer))
    return ServerContext::read(
        found->substr(header.size(), found->size() - header.size() - kTrailer.size()));
  const auto response =
      TRY(run_script({"context", std::to_string(id.pid), std::to_string(id.start_ticks)}));
  return ServerContext::read(response.text());
}

Result<nats::Environment> HostExecutor::login_variables() {
  return ServerContext::read("environment\n" + TRY(run_script({"environment"})).text()).variables();
}

bool HostExecutor::is_other_user(const std::string& user) const {
  return !user.empty() && user != "0" && user != login_;
}

// Parses the config only to look up the variables that it references.
void HostExecutor::read_config(const nats::Environment& variables) {
  const auto read = [this](const plan::fs::path& file) { return read_file(file); };
  const auto text = node_.config.empty() ? Result<std::string>("") : read(node_.config);
  if (text) static_cast<void>(nats::parse_config(*text, node_.config, variables, read));
}

// Returns the context of a server without a predecessor. It gets the variables that its config
// references: those of `model` if it runs as another user, and otherwise natsctl's.
Result<ServerContext> HostExecutor::new_context(const ServerContext& model) {
  TRY(login());
  const auto select_from = [&](const nats::Environment& available) {
    return new_environment(available, std::bind_front(&HostExecutor::read_config, this));
  };
  ServerContext context;
  context.environment = select_from(TRY(login_variables()));
  // Reading the config may have revealed its user, so this comes last.
  if (is_other_user(model.attribute("user")) ||
      is_other_user(identity_.substr(0, identity_.find(':')))) {
    context.environment = select_from(model.variables());
    context.environment.try_emplace("PATH", kDefaultPath);
  }
  context.directory = node_.config.empty() ? dir_ : node_.config.parent_path();
  return context;
}

Result<ServerContext> HostExecutor::next_context() {
  if (is_caching_facts() && recorded_process_) return recorded_context_;
  if (is_caching_facts() && prepared_context_) return *prepared_context_;
  const auto recorded = read_file(dir_ / "context");
  if (!recorded && recorded.error().code == ErrorCode::not_found) return new_context();
  if (!recorded) return recorded.error();
  auto stored = ServerContext::read(*recorded);
  const auto& unit = node_.executor.service;
  if (unit.empty() || !is_reduced(stored)) return stored;
  return with_values_of_unit(std::move(stored), parse_unit(TRY(run_script({"unit", unit}))));
}

Result<ServerContext> HostExecutor::context_to_store(const ServerContext& server) {
  if (TRY(supplies_environment(server))) return server;
  const auto& service = node_.executor.service;
  const auto unit =
      service.empty() ? SystemdUnit() : parse_unit(TRY(run_script({"unit", service})));
  return reduced_context(server, node_, unit, std::bind_front(&HostExecutor::read_config, this));
}

Result<void> HostExecutor::remove_unneeded_secrets(bool is_retired) {
  // A server is often replaced because its host is gone.
  if (is_retired ? !was_reachable_ : has_started_process_) return {};
  const auto text = read_file(dir_ / "context");
  if (!text) return text.error().code == ErrorCode::not_found ? Result<void>() : text.error();
  const auto stored = ServerContext::read(*text);
  if (is_retired && !TRY(facts()).running) return write_context(without_secrets(stored));
  if (is_reduced(stored)) return {};
  if (!TRY(supplies_environment(stored))) return write_context(TRY(context_to_store(stored)));

  // If natsctl has ever started the server, a rollback or a recovery restart must be able to do so
  // again. Otherwise its owner does, and the next run adopts it anew.
  const auto current = TRY(facts());
  const auto job_log = TRY(run_script({"size", (dir_ / "job.log").string()}));
  if (!current.running || !job_log.value("stamp").empty()) return {};
  TRY(remove_file(dir_ / "server"));
  return write_context(without_secrets(stored));
}

Result<ServerContext> HostExecutor::context() {
  if (seen_process_) {
    auto seen = context_of(*seen_process_);
    if (seen ? !is_starting(*seen) : seen.error().code == ErrorCode::timeout) return seen;
  }
  const auto current = TRY(facts());
  if (!current.running) return next_context();
  auto running = TRY(context_of(current.running->id));
  if (is_starting(running) && !current.running->release.empty()) return next_context();
  return running;
}

HostQuery HostExecutor::context_writer() const {
  return {"write", (dir_ / "context").string(), "600", "0"};
}

Result<void> HostExecutor::write_context(const ServerContext& context) {
  recorded_process_.reset();
  prepared_context_.reset();
  return execute_script(context_writer(), with_input(context.text()));
}

// Returns the process's context if it still has to be recorded. It never changes, so once is
// enough.
Result<std::optional<ServerContext>> HostExecutor::context_to_record(const base::ProcessId& id) {
  if (recorded_process_ == id) return std::optional<ServerContext>();
  const auto context = TRY(context_of(id));
  // Skip a process that is still in its start script, but only if it runs as natsctl or the recorded
  // user. Otherwise it could pose as a start script in order to be restarted as that user.
  const auto user = context.attribute("user");
  if (is_starting(context) &&
      (user == "0" || user == kWorkerUser || user == TRY(next_context()).attribute("user")))
    return std::optional<ServerContext>();
  return std::optional(context);
}

Result<void> HostExecutor::record_context(const base::ProcessId& id) {
  const auto context = TRY(context_to_record(id));
  if (!context) return {};
  TRY(write_context(TRY(context_to_store(*context))));
  recorded_process_ = id;
  recorded_context_ = *context;
  return {};
}

Result<void> HostExecutor::check_own_config() {
  if (node_.config.empty()) return {};
  return execute_script({"own-config", node_.config.string()});
}

Result<base::CommandResult> HostExecutor::run_with(ServerContext context,
                                                   const base::Command& command,
                                                   const Files& files) {
  auto identity = context.attribute("user").empty() ? identity_ : identity_of(context);
  if (identity.empty()) {
    TRY(check_own_config());
    identity = "own";
  }

  context.attributes.clear();
  auto argv = command.argv;
  if (!command.input_file.empty()) argv.front() = "/proc/self/fd/4";
  auto command_options =
      with_input(with_files(files, start_script(context, argv, Output::inherited)));
  command_options.timeout = command.timeout;
  const auto response =
      TRY(run_script({"run", identity, command.input_file.string()}, command_options));

  const auto& output = response.text();
  const auto statuses = response.values("status");
  if (statuses.empty())
    return error(ErrorCode::protocol, argv.front() + ": the command produced too much output");
  const auto status = TRY(base::parse_int(statuses.back()));
  const auto output_text = output.substr(0, output.rfind("\nstatus "));
  if (status == kCommandNotFoundStatus)
    return error(ErrorCode::not_found, std::string(base::trim(output_text)));
  return base::CommandResult{.status = static_cast<int>(status), .output = output_text};
}

Result<void> HostExecutor::adopt(const std::string& running_version) {
  TRY(check_release_name(running_version));
  const auto current = TRY(facts());
  if (!current.running || !current.running->release.empty()) return {};

  const auto& id = current.running->id;
  const auto& unit = node_.executor.service;
  const auto pid = std::to_string(id.pid);
  const auto start = std::to_string(id.start_ticks);
  Verbs verbs = {{"keep", pid, start, binary_file(running_version).string(), dir_.string(), unit}};
  const auto context = TRY(context_to_record(id));
  if (context) verbs.push_back(context_writer());
  // The last verb marks the server as managed.
  verbs.push_back({"select", dir_.string(), unit, running_version});
  if (unit.empty()) verbs.push_back({"record", dir_.string(), pid, start, running_version});

  const auto stored = context ? TRY(context_to_store(*context)).text() : "";
  if (context) recorded_process_.reset();
  TRY(run_verbs(with_facts_refresh(verbs), with_input(stored)));
  if (!context) return {};
  recorded_process_ = id;
  recorded_context_ = *context;
  return {};
}

Result<void> HostExecutor::prepare_new_server(const plan::fs::path& data,
                                              const ServerContext& model) {
  TRY(execute_script({"settle", dir_.string()}));
  const bool takes_user = node_.executor.sudo || TRY(login()) == "0";
  auto context = TRY(new_context(takes_user ? model : ServerContext()));
  if (takes_user) context.attributes = privileges_of(model);
  recorded_process_.reset();
  prepared_context_.reset();
  const HostQuery prepare = {"prepare",
                             dir_.string(),
                             data.string(),
                             context.attribute("user"),
                             context.attribute("group")};
  TRY(run_verbs({context_writer(), prepare}, with_input(context.text())));
  prepared_context_ = ServerContext::read(context.text());
  return {};
}

// See begin_job in restart.sh.
Result<HostResponse> HostExecutor::begin_job(const std::string& verb, const RestartSpec& spec) {
  const auto& executor = node_.executor;
  auto arguments = job_arguments(verb, spec.server);
  const auto add = [&](std::initializer_list<std::string> words) {
    arguments.insert(arguments.end(), words);
  };
  add({shell_signal_name(spec.signal), whole_seconds(spec.stop_timeout)});

  if (!executor.service.empty()) {
    add({"", "", "unit", spec.reboots_host ? "reboot" : "start"});
    return run_script(arguments);
  }

  if (spec.server.pid != 0) TRY(record_context(spec.server));
  auto context = TRY(next_context());
  prepared_context_.reset();
  add({context.attribute("user")});
  const auto program = (dir_ / "current/nats-server").string();
  std::vector<std::string> argv = {"sh", "-c", executor.start};
  std::string script;
  const bool is_supplied = !is_reduced(context) && TRY(supplies_environment(context));
  if (executor.start.empty()) {
    if (!is_supplied)
      return error(ErrorCode::refused,
                   "natsctl has never started " + node_.name +
                       ", and has not kept its environment; start the server manually");
    if (context.attribute("user").empty()) TRY(check_own_config());
    argv = TRY(next_arguments(spec.start, context));
    argv.insert(argv.begin(), program);
    script = fmt::format("command exec >>{} && exec 2>&1\n", base::shell_word(dir_ / "server.log"));
    add({context.attributes,
         "process",
         spec.start.ttl ? whole_seconds(*spec.start.ttl) : "0",
         node_.name});
  } else {
    context = TRY(start_command_context(context));
    context.environment["NATSCTL_BINARY"] = program;
    add({context.attributes, "command", executor.stop});
  }

  script += start_script(context, argv, Output::as_before);
  auto response = TRY(run_script(arguments, with_input(script + "# end")));
  has_job_ = true;
  has_started_process_ = is_supplied;
  return response;
}

// Returns the verbs that report on a start. Omits the facts for a unit or a start command, because
// the process may still be a wrapper rather than the server.
HostExecutor::Verbs HostExecutor::start_report() const {
  Verbs verbs = {job_arguments("started")};
  if (!node_.executor.service.empty() || !node_.executor.start.empty()) return verbs;
  verbs = with_facts_refresh(verbs);
  if (verbs.size() > 1) verbs.push_back({"found-context"});
  return verbs;
}

// The job has a timeout for stopping the old server but none for the start, so that is enforced
// here.
Result<HostResponse> HostExecutor::wait_for_job(HostResponse response) {
  const auto& clock = base::current_clock();
  auto stopped_at = clock.now();
  const auto has_ended = [&]() -> Result<bool> {
    if (response.is_set("restarting")) response = TRY(run_verbs(start_report())).front();
    if (!response.is_set("restarting")) return true;
    if (response.is_set("stopping")) stopped_at = clock.now();
    if (clock.now() - stopped_at < kJobStartTimeout) return false;
    const auto& unit = node_.executor.service;
    return error(ErrorCode::inconclusive,
                 fmt::format("{} is still starting after {}; check {}",
                             node_.name,
                             base::format_duration(kJobStartTimeout),
                             unit.empty() ? "its start command" : "unit " + unit));
  };

  TRY(base::wait_until({.progress = node_.name + ": waiting for the host to start the server",
                        .interval = base::milliseconds(10)},
                       has_ended));
  return response;
}

Result<void> HostExecutor::restart(const RestartSpec& spec) {
  TRY(begin_job("restart", spec));
  return {};
}

Result<base::ProcessId> HostExecutor::start(const StartSpec& spec) {
  auto response = TRY(run_verbs(start_report())).front();
  response = TRY(wait_for_job(response));
  const auto job_failure = [&] {
    return has_job_ ? base::redacted_output(base::join(response.values("failure"), "\n")) : "";
  };
  if (!response.process() && job_failure().empty()) {
    response = TRY(begin_job("start", {.server = {}, .start = spec}));
    response = TRY(wait_for_job(response));
  }
  const auto failure = job_failure();
  has_job_ = false;
  if (response.process() && failure.empty()) return *response.process();
  const auto cause = failure.empty()
                         ? "the server exited immediately" + exit_status_suffix(find_exit({}))
                         : failure;
  return error(ErrorCode::io, cause + format_last_lines(fetch_excerpt(*this, kMaxErrorLines)));
}

Result<void> HostExecutor::keep_alive() {
  const auto& spec = node_.executor;
  const auto transport = spec.is_remote() ? net::ssh_transport(spec) : net::local_transport();
  TRY(run_host_script(*transport, spec, {"remove", (dir_ / "silent").string()}));
  return {};
}

Result<void> HostExecutor::signal(Signal signal, const base::ProcessId& expected) {
  auto arguments = job_arguments("signal", expected);
  arguments.insert(
      arguments.end(),
      {shell_signal_name(signal), signal == Signal::interrupt ? node_.executor.stop : ""});
  const auto response = TRY(run_script(arguments));
  if (response.is_set("gone"))
    return error(ErrorCode::not_found, to_string(expected) + " is no longer running");
  return {};
}

Result<bool> HostExecutor::runs(const base::ProcessId& id) {
  if (!node_.executor.is_remote()) return base::is_alive(id);
  const auto response =
      TRY(run_script({"runs", std::to_string(id.pid), std::to_string(id.start_ticks)}));
  return response.is_set("runs");
}

Result<ServerExit> HostExecutor::find_exit(const base::ProcessId& id) {
  if (id.pid != 0 && TRY(runs(id))) return ServerExit();
  const bool has_rebooted = predates_boot(TRY(run_script({"uptime", dir_.string()})), id);
  if (node_.executor.service.empty()) return find_process_exit(id.pid, has_rebooted);
  const auto exit = TRY(find_unit_exit(
      *transport_, node_.executor, "short-monotonic", id.pid, ticks_to_duration(id.start_ticks)));
  return exit.value_or(classify_exit({.has_rebooted = has_rebooted}));
}

std::string HostExecutor::find_server_file(const ServerContext& context,
                                           const std::vector<std::string>& flags,
                                           const std::vector<std::string>& keys) {
  if (auto file = nats::find_flag_value(context.arguments, flags); !file.empty()) return file;
  const auto read = [this](const plan::fs::path& file) { return read_file(file); };
  const auto text = node_.config.empty() ? Result<std::string>("") : read(node_.config);
  if (!text) return {};
  const auto config = nats::parse_config(*text, node_.config, context.variables(), read);
  if (!config) return {};
  for (const auto& key : keys) {
    if (const auto* value = config->find(key)) return value->as_text();
  }
  return {};
}

// Only the parent of a process learns its exit status, so the logs are all the evidence there is.
Result<ServerExit> HostExecutor::find_process_exit(int pid, bool has_rebooted) {
  const auto found = context();
  const auto server = found ? *found : ServerContext();
  const auto read_log = [&](const plan::fs::path& file) {
    if (file.empty()) return std::string();
    const auto tail = run_with(
        server,
        {.argv = {"/usr/bin/env", "tail", "-c", std::to_string(kFilePartBytes), "--", file}});
    return tail && tail->ok() ? log_of_process(tail->output, pid) : std::string();
  };
  auto output = log_of_process(read_output(kExitLogLines), pid);
  // natsctl has not recorded the output file of a server that it has not changed.
  if (const auto file = server.output_file(2); file && output.empty())
    output = read_log(file->path);
  const auto logged = read_log(find_server_file(server, {"l", "log"}, {"log_file", "logfile"}));

  auto exit = classify_exit({.has_rebooted = has_rebooted, .log = output + logged});
  // Go prints a trace to stderr for every fatal signal that it can catch.
  if (exit == ServerExit{ExitCause::crash} && logged.empty()) exit.status = "probably SIGKILL";
  return exit;
}

std::string HostExecutor::read_output(int lines) {
  const auto count = std::to_string(lines);
  const auto response = node_.executor.service.empty()
                            ? run_script({"log", dir_.string(), count})
                            : run_script({"log-unit", node_.executor.service, count});
  return response ? std::string(base::trim(response->text())) : std::string();
}

Result<base::CommandResult> HostExecutor::run(const base::Command& command) {
  if (command.as_server) return run_with(TRY(context()), command);
  if (!dir_.empty()) TRY(login());  // finds the server's user
  std::vector<std::string> verb = {"execute", identity_.empty() ? kNobody : identity_};
  verb.insert(verb.end(), command.argv.begin(), command.argv.end());
  auto result = TRY(run_host_command(*transport_, node_.executor, verb, command));
  result.output += result.errors;
  return result;
}

Result<std::unique_ptr<TestServers>> HostExecutor::test_servers(const TestReleases& releases) {
  TRY(check_release_name(releases.running));
  TRY(check_release_name(releases.target));
  TRY(login());  // finds the server's user
  return make_test_processes(node_.executor,
                             identity_.empty() ? kNobody : identity_,
                             {binary_file(releases.running)},
                             {binary_file(releases.target)});
}

Result<Identities> HostExecutor::identify(const base::ProcessId& running, const Store& store) {
  return read_store_identities(TRY(run(store_identity_command(running.pid, store))).output);
}

Result<void> HostExecutor::forget() {
  const auto current = TRY(facts());
  if (current.running) {
    return error(ErrorCode::refused,
                 "the server is still running, " + to_string(current.running->id));
  }
  if (current.is_restarting) return error(ErrorCode::refused, "the server is being restarted");
  recorded_process_.reset();
  prepared_context_.reset();
  staged_version_.clear();
  return execute_script({"forget", dir_.string()});
}

Result<std::string> HostExecutor::read_file(const plan::fs::path& file) {
  // A local file can be read without a shell if no user switch is needed. facts() finds the
  // server's user.
  if (is_caching_facts() && identity_.empty() && !node_.executor.is_remote() && ::geteuid() == 0 &&
      node_.executor.container.empty() && !dir_.empty() && !base::is_below(file, dir_))
    static_cast<void>(facts());
  const bool has_same_privileges = ::geteuid() == 0
                                       ? identity_.starts_with("0:") && !base::is_below(file, dir_)
                                       : !node_.executor.sudo;
  if (!node_.executor.is_remote() && has_same_privileges) return base::read_file(file);

  std::string text;
  for (std::size_t part = 0; part < kMaxFileParts; ++part) {
    auto arguments = server_search_arguments("read");
    arguments.insert(
        arguments.end(),
        {identity_, file.string(), std::to_string(kFilePartBytes), std::to_string(part)});
    const auto response = TRY(run_script(arguments));
    remember_identity(response);
    text += response.text().substr(response.text().find('\n') + 1);
    if (text.size() < (part + 1) * kFilePartBytes) return text;
  }
  return error(ErrorCode::invalid,
               base::oversized_file_error(file, base::limits::kRemoteFile).what);
}

Result<base::WallTime> HostExecutor::change_time(const plan::fs::path& file) {
  std::optional<base::WallTime> latest;
  for (const auto& line : TRY(run_script({"changed", file.string()})).values("time"))
    latest = std::max(latest, parse_stat_time(line));
  if (!latest) return HostAccess::change_time(file);
  return *latest;
}

Result<void> HostExecutor::write_file(const plan::fs::path& file,
                                      const std::string& text,
                                      bool secret) {
  // With sudo, root owns a checksum, as it owns the release or the backup beside it.
  const bool is_checksum =
      base::is_below(file, dir_ / "releases") || base::is_below(file, dir_ / "config");
  std::string owner = is_checksum ? "0" : "";
  if (secret) owner = TRY(next_context()).attribute("user");  // the server must be able to read it
  return execute_script({"write", file.string(), secret ? "600" : "644", owner}, with_input(text));
}

Result<void> HostExecutor::remove_file(const plan::fs::path& file) {
  return execute_script({"remove", file.string()});
}

Result<base::CommandResult> HostExecutor::run_with_files(const base::Command& command,
                                                         const Files& files) {
  return run_with(TRY(context()), command, files);
}

Result<void> HostExecutor::change_files(FileOperation operation, const FileChange& change) {
  std::vector<HostFile> on_host;
  for (const auto& [file, text] : change.files)
    on_host.push_back({file, file, text, backup_path(node_, change.id, file)});
  const auto running = TRY(facts()).running;
  const auto call =
      make_change_files_call(operation, change, on_host, node_, running ? running->id.pid : 0);
  return execute_script(call.verb, call.options);
}

Result<void> HostExecutor::reload_when_routes_close(const base::ProcessId& server,
                                                    const std::set<int>& ports) {
  const std::vector<std::string> reload = {"signal", "HUP", std::to_string(server.pid)};
  return execute_script(make_route_watch_call(node_, server.pid, ports, reload).verb);
}

}  // namespace platform
