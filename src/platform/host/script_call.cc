// SPDX-License-Identifier: Apache-2.0
#include "platform/host/script_call.h"

#include "base/files.h"
#include "base/shell.h"
#include "base/text.h"
#include "platform/fence.h"
#include "platform/host/host_script.h"
#include "platform/last_output.h"
#include "platform/sudo.h"

#include <algorithm>
#include <array>

#include <fmt/core.h>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

constexpr int kNotFoundStatus = 2;  // exit status of the script: not found
constexpr int kRefusedStatus = 3;
constexpr int kNeedsRootStatus = 4;
constexpr std::string_view kFirstLine = "natsctl-host\n";

// Verbs whose responses are cached, and read-only verbs that are polled. All other verbs may change
// the node.
constexpr std::array kCachedVerbs = {"facts",
                                     "own-config",
                                     "context",
                                     "found-context",
                                     "directory",
                                     "supervisor",
                                     "try",
                                     "unit",
                                     "program",
                                     "offer",
                                     "digest",
                                     "size",
                                     "read",
                                     "run"};
constexpr std::array kPolledVerbs = {"runs",
                                     "log",
                                     "log-unit",
                                     "journal",
                                     "uptime",
                                     "server-id",
                                     "environment",
                                     "changed",
                                     "engine-host"};
// The remaining verbs that need no lease: they change nothing, or only the lease or the history.
constexpr std::array kUnfencedVerbs = {"started",
                                       "settle",
                                       "servers",
                                       "unit-of",
                                       "unit-file",
                                       "unit-files",
                                       "boot",
                                       "installed",
                                       "execute",
                                       "container-ports",
                                       "project-file",
                                       "compose",
                                       "compose-owner",
                                       "history",
                                       "run-record"};

constexpr const char* kLoadScript = R"sh(script=$1; shift; eval "$script")sh";
// Runs the script twice: first to read the lease, and then for the change. The first line of stdin is
// the sudo password for reading, if that needs one.
constexpr const char* kLoadFencedScript = R"sh(script=$1 natsctl_line=''
case $2 in sudo-password*) IFS= read -r natsctl_line ;; esac
case $(printf '%s\n' "$natsctl_line" | { eval "set -- $2" && unset natsctl_line && eval "$script"; } 2>/dev/null) in
  *"$3"*) unset natsctl_line; shift 3; eval "$script" ;;
  *) echo natsctl-fenced; exit 1 ;;
esac)sh";
constexpr std::string_view kFencedLine = "natsctl-fenced\n";

bool needs_lease(const std::vector<std::string>& arguments) {
  const auto changes = [](const std::string& verb) {
    return !std::ranges::contains(kCachedVerbs, verb) &&
           !std::ranges::contains(kPolledVerbs, verb) &&
           !std::ranges::contains(kUnfencedVerbs, verb);
  };
  if (arguments.front() != "all") return changes(arguments.front());
  for (std::size_t at = 1; at < arguments.size(); at += std::stoul(arguments[at]) + 1) {
    if (changes(arguments[at + 1])) return true;
  }
  return false;
}

// The words that follow the script, and the text that must precede its input.
struct ScriptInvocation {
  std::vector<std::string> words;
  std::string password_line;
};

Result<ScriptInvocation> invocation_of(net::Transport& transport,
                                       const plan::ExecutorSpec& spec,
                                       const std::vector<std::string>& arguments) {
  std::string password;
  if (spec.sudo) password = TRY(sudo_password(transport));
  std::string privileges = spec.sudo ? "sudo" : "own";
  if (!password.empty()) privileges += "-password";
  if (spec.user_unit) privileges += ",user";
  ScriptInvocation invocation{.words = {privileges, spec.dir},
                              .password_line = password.empty() ? "" : password + "\n"};
  invocation.words.insert(invocation.words.end(), arguments.begin(), arguments.end());
  return invocation;
}

Result<void> prepend_to_input(base::Command& command, const std::string& text) {
  if (!command.input_file.empty()) {
    command.input = TRY(base::read_file(command.input_file));
    command.input.erase(0, command.input_at);
    command.input_file.clear();
  }
  command.input.insert(0, text);
  return {};
}

Result<base::CommandResult> invoke_script(net::Transport& transport,
                                          ScriptInvocation invocation,
                                          const Fence* fence,
                                          base::Command command) {
  command.argv = {"sh", "-c", fence ? kLoadFencedScript : kLoadScript, "natsctl", host_script()};
  if (fence != nullptr) {
    const auto reading = TRY(invocation_of(transport, fence->privileges, fence->verb));
    command.argv.insert(command.argv.end(), {base::shell_line(reading.words), fence->mark});
    invocation.password_line.insert(0, reading.password_line);
  }
  command.argv.insert(command.argv.end(), invocation.words.begin(), invocation.words.end());
  if (!invocation.password_line.empty()) TRY(prepend_to_input(command, invocation.password_line));
  command.separate_stderr = true;
  if (command.progress.empty()) command.progress = "waiting for a command on " + transport.host();
  return transport.run(command);
}

std::string sudoers_remedy(std::string_view setting) {
  return fmt::format(
      "add `Defaults:USER {}` for natsctl's user to the end of the sudoers file, with visudo",
      setting);
}

HostQuery cache_key(HostQuery verb, const std::string& input) {
  if (!input.empty()) verb.push_back(input);
  return verb;
}

Result<HostResponse> send_script(net::Transport& transport,
                                 const plan::ExecutorSpec& spec,
                                 const std::vector<std::string>& arguments,
                                 const base::Command& command_options) {
  const auto result = TRY(run_host_command(transport, spec, arguments, command_options));
  if (!result.ok()) return host_error(transport.host(), spec, result);
  return HostResponse(result.output);
}

}  // namespace

Result<base::CommandResult> run_host_command(net::Transport& transport,
                                             const plan::ExecutorSpec& spec,
                                             const std::vector<std::string>& arguments,
                                             const base::Command& command_options) {
  const auto invocation = TRY(invocation_of(transport, spec, arguments));
  base::CommandResult result;
  const auto attempt = [&](const Fence* fence) -> Result<bool> {
    result = TRY(invoke_script(transport, invocation, fence, command_options));
    return result.output.contains(kFirstLine) || !result.output.ends_with(kFencedLine);
  };
  if (needs_lease(arguments)) {
    TRY(change_under_lease(transport.host(), spec.dir, attempt));
  } else {
    TRY(attempt(nullptr));
  }

  if (!result.ok() && !result.output.contains(kFirstLine)) {
    // The script has not started, so with sudo, that has refused to run it.
    if (spec.sudo && result.status != kRefusedStatus) result.status = kNeedsRootStatus;
    return host_error(transport.host(), spec, result);
  }
  auto response = HostResponse::read(result.output);
  if (!response) return std::move(response).error().in(transport.host());
  result.output = response->text();
  return result;
}

Result<std::vector<HostResponse>> send_verbs(net::Transport& transport,
                                             const plan::ExecutorSpec& spec,
                                             const std::vector<HostQuery>& verbs,
                                             const base::Command& command_options) {
  const auto& first = verbs.front();
  if (const auto known = find_cached_response(spec, cache_key(first, command_options.input));
      known && verbs.size() == 1)
    return std::vector{HostResponse(*known)};

  std::vector<std::string> arguments = {"all"};
  for (const auto& verb : verbs) {
    arguments.push_back(std::to_string(verb.size()));
    arguments.insert(arguments.end(), verb.begin(), verb.end());
  }
  const auto response =
      send_script(transport, spec, verbs.size() == 1 ? first : arguments, command_options);
  auto parts = response ? response->split(verbs.size()) : response.error();

  for (std::size_t i = 0; i < verbs.size(); ++i) {
    const auto& name = verbs[i].front();
    if (!std::ranges::contains(kCachedVerbs, name)) {
      if (!std::ranges::contains(kPolledVerbs, name)) invalidate_cached_facts(spec);
    } else if (parts) {
      cache_response(
          spec, cache_key(verbs[i], i == 0 ? command_options.input : ""), (*parts)[i].text());
    }
  }
  return parts;
}

Result<HostResponse> run_host_script(net::Transport& transport,
                                     const plan::ExecutorSpec& spec,
                                     const std::vector<std::string>& arguments,
                                     const base::Command& command_options) {
  return TRY(send_verbs(transport, spec, {arguments}, command_options)).front();
}

Error host_error(const std::string& host,
                 const plan::ExecutorSpec& spec,
                 const base::CommandResult& result) {
  auto output_text = std::string(base::trim(result.errors));
  const auto* get_root = spec.sudo ? "grant access as shown in examples/ssh-systemd/sudoers"
                                   : "use --sudo, or `sudo: true` in the plan's executor";
  const auto has = [&](std::string_view text) { return output_text.contains(text); };

  auto code = ErrorCode::io;
  std::string remedy;
  if (result.status == kNotFoundStatus) {
    code = ErrorCode::not_found;
  } else if (result.status == kRefusedStatus) {
    code = ErrorCode::refused;
  } else if (result.status == kNeedsRootStatus || has("sudo:")) {
    code = ErrorCode::refused;
    output_text.erase(0, output_text.rfind('\n') + 1);  // earlier lines are follow-on errors
    remedy = get_root;
    if (spec.sudo && has("password is required"))
      remedy = "run natsctl in a terminal, use --sudo-password-file, or " + remedy;
    if (spec.sudo && has("must have a tty")) remedy = sudoers_remedy("!requiretty");
    if (has("natsctl-root cannot run programs")) remedy = sudoers_remedy("!noexec");
  } else if (has("No space left on device")) {
    remedy = "make sure there is enough free disk space in " + spec.dir.string();
  } else if (has("masked")) {
    code = ErrorCode::refused;
    remedy = base::printed_command({"systemctl", "unmask"}, {spec.service});
  } else if (has("Permission denied") || has("Access denied") || has("authentication required") ||
             has("Operation not permitted")) {
    code = ErrorCode::refused;
    if (!spec.sudo) remedy = get_root;
  }

  auto what = output_text.empty()
                  ? fmt::format("a command failed with exit status {}", result.status)
                  : output_text;
  return {code, fmt::format("{}: {}{}", host, what, remedy.empty() ? "" : " (" + remedy + ")")};
}

}  // namespace platform
