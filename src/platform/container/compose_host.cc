// SPDX-License-Identifier: Apache-2.0
#include "platform/container/compose_host.h"

#include "base/base64.h"
#include "base/shell.h"
#include "base/text.h"
#include "net/transport.h"
#include "platform/container/engine.h"
#include "platform/host/script_call.h"
#include "platform/server_context.h"

#include <utility>

#include <fmt/format.h>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

constexpr base::nanoseconds kComposeTimeout = std::chrono::minutes(1);  // usually takes about 1s

bool has_failed_with(const base::CommandResult& result, std::string_view cause) {
  return !result.ok() && base::lower(result.errors).contains(cause);
}

Error failure_of(const base::CommandResult& result) {
  const auto lines = base::split(base::trim(result.errors), '\n');
  return {has_failed_with(result, "no such file") ? ErrorCode::not_found : ErrorCode::io,
          lines.empty() || lines.back().empty() ? fmt::format("exit code {}", result.status)
                                                : std::string(base::trim(lines.back()))};
}

// Returns whether the local CLI is configured to use this remote engine. Only then may the labels
// of a remote container refer to local files.
bool is_preferred_here(const plan::ExecutorSpec& spec) {
  const auto preferred = inspect_engine_host({.type = spec.type});
  return preferred && (preferred->preferred_engine + "/").starts_with(ssh_url(spec) + "/");
}

}  // namespace

std::vector<std::string> project_options(const ComposeService& service) {
  std::vector<std::string> options = {"-p", service.project};
  if (service.files.empty()) return options;
  if (service.files.front().parent_path() != service.directory)
    options.insert(options.end(), {"--project-directory", service.directory.string()});
  for (const auto& file : service.env_files)
    options.insert(options.end(), {"--env-file", file.string()});
  for (const auto& file : service.files)
    options.insert(options.end(), {"-f", file.string()});
  return options;
}

ComposeHost::ComposeHost(plan::ExecutorSpec spec, ComposeService service)
    : spec_(std::move(spec)), service_(std::move(service)) {}

bool ComposeHost::is_remote() {
  if (is_remote_) return *is_remote_;
  is_remote_ = spec_.is_remote();
  std::error_code failed;
  if (*is_remote_ && !service_.files.empty() && plan::fs::exists(service_.files.front(), failed) &&
      is_preferred_here(spec_)) {
    const auto text = read(service_.files.front());
    is_remote_ = text || text.error().code != ErrorCode::not_found;
  }
  return *is_remote_;
}

Result<base::CommandResult> ComposeHost::run(const base::Command& command) {
  const auto transport = is_remote() ? net::ssh_transport(spec_) : net::local_transport();
  plan::ExecutorSpec privileges;
  ran_as_root_ = false;
  auto result = TRY(run_host_command(*transport, privileges, command.argv, command));
  const bool is_denied =
      has_failed_with(result, "permission denied") || has_failed_with(result, "can't cd");
  if (is_denied && spec_.sudo && is_remote() == spec_.is_remote()) {
    privileges.sudo = true;
    if (auto as_root = run_host_command(*transport, privileges, command.argv, command);
        as_root && as_root->ok()) {
      ran_as_root_ = true;
      return as_root;
    }
  }
  if (!result.ok()) return failure_of(result);
  return result;
}

Result<std::string> ComposeHost::read(const plan::fs::path& file) {
  auto result = run({{"project-file", file.string()}});
  if (result) return std::move(result->output);
  auto error = std::move(result).error();
  if (error.what.starts_with("cat: ")) error.what.erase(0, error.what.find('/'));
  return error;
}

bool ComposeHost::may_write(const plan::fs::path& file) {
  return writer_prefix(file).has_value();
}

std::optional<std::string> ComposeHost::writer_prefix(const plan::fs::path& file) {
  const auto tried = run({{"replace-project-file", file.string(), ""}});
  if (!tried) return std::nullopt;
  return (ran_as_root_ ? "sudo " : "") + switch_to_writer(HostResponse(tried->output));
}

Result<void> ComposeHost::write(const plan::fs::path& file, const std::string& text) {
  const auto encoded = base::to_base64(text);
  auto written =
      run({.argv = {"replace-project-file", file.string(), std::to_string(encoded.size())},
           .input = encoded});
  if (!written) return std::move(written).error().in(file.string());
  return {};
}

std::optional<std::string> ComposeHost::variable(const std::string& name) {
  const auto result = run({{"environment"}});
  if (!result) return std::nullopt;
  return ServerContext::read("environment\n" + result->output).variables()(name);
}

base::Command ComposeHost::invocation(const std::vector<std::string>& arguments,
                                      const std::string& overrides) {
  const auto engine =
      is_remote() == spec_.is_remote() ? "unix://" + engine_socket(spec_).string() : ssh_url(spec_);
  base::Command command{{"compose", service_.directory.string(), engine}, kComposeTimeout};

  auto words = project_options(service_);
  if (!overrides.empty()) {
    words.insert(words.end(), {"-f", "-"});
    command.input =
        fmt::format("services: {{ {}: {} }}", base::Json(service_.service).dump(), overrides);
  }
  words.insert(words.end(), {"--ansi", "never", "--progress", "plain"});
  words.insert(words.end(), arguments.begin(), arguments.end());

  command.argv.insert(command.argv.end(), words.begin(), words.end());
  command.logged_as = "docker compose " + base::shell_line(words);
  command.progress = "waiting for Compose: service " + service_.service;
  return command;
}

Result<base::CommandResult> ComposeHost::compose(const std::vector<std::string>& arguments,
                                                 const std::string& overrides) {
  // Without explicit files, Compose would search the working directory.
  if (service_.files.empty())
    return Error(ErrorCode::not_found, "the paths of the project's Compose files are unknown");
  auto result = run(invocation(arguments, overrides));
  compose_needs_root_ = compose_needs_root_ || ran_as_root_;
  return result;
}

std::string ComposeHost::compose_prefix() {
  plan::ExecutorSpec privileges;
  privileges.sudo = compose({"ps"}) && ran_as_root_;
  auto verb = invocation({}, {}).argv;
  verb.front() = "compose-owner";
  const auto transport = is_remote() ? net::ssh_transport(spec_) : net::local_transport();
  const auto response = run_host_script(*transport, privileges, verb);
  if (!response) return {};  // never sudo without knowing the owner
  auto prefix = switch_to_writer(*response);
  // The owner may have no access to the operator's working directory.
  if (!prefix.empty()) prefix += base::shell_line({"env", "-C", service_.directory}) + " ";
  return (privileges.sudo ? "sudo " : "") + prefix;
}

std::vector<std::string> ComposeHost::compose_command(const std::vector<std::string>& arguments,
                                                      const std::string& overrides) {
  auto command = invocation(arguments, overrides);
  command.argv.front() = command.input;
  return command.argv;
}

std::string ComposeHost::compose_line(const std::vector<std::string>& arguments) {
  return command_line(fmt::format("{} compose {} {}",
                                  spec_.type,
                                  base::shell_line(project_options(service_)),
                                  base::shell_line(arguments)));
}

std::string ComposeHost::command_line(const std::string& command) {
  return is_remote() ? base::shell_line({"ssh", spec_.host, command}) : command;
}

}  // namespace platform
