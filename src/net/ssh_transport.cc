// SPDX-License-Identifier: Apache-2.0
#include "base/log.h"
#include "base/redact.h"
#include "base/shell.h"
#include "base/text.h"
#include "base/wait.h"
#include "net/remote_shell.h"
#include "net/ssh_command.h"
#include "net/ssh_target.h"
#include "net/ssh_timeouts.h"
#include "net/transport.h"

#include <algorithm>
#include <array>
#include <list>
#include <mutex>
#include <utility>

#include <fmt/core.h>

namespace net {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

constexpr int kSshFailed = 255;  // Source: ssh(1), EXIT STATUS

// A pool of idle remote shells. Thread-safe.
class IdleShells {
 public:
  // A shell that was started before the target was pinned has not proven its machine.
  static std::string key_of(const plan::ExecutorSpec& spec) {
    const auto machine = pinned_ssh_target(spec).value_or(SshTarget()).machine.id;
    return base::shell_line({spec.host, spec.ssh_config.string(), machine});
  }

  // Returns an idle shell on the host, or starts a new one. `key` is the result of key_of().
  Result<std::unique_ptr<RemoteShell>> take(const std::string& key,
                                            const plan::ExecutorSpec& spec) {
    std::unique_lock lock(mutex_);
    shells_.remove_if([](const Entry& entry) { return !entry.second->is_ready(); });
    const auto at = std::ranges::find(shells_, key, &Entry::first);
    if (at == shells_.end()) {
      lock.unlock();
      return RemoteShell::start(ssh_command(spec, Connection::shared, "sh"));
    }
    auto shell = std::move(at->second);
    shells_.erase(at);
    return shell;
  }

  void put(const std::string& key, std::unique_ptr<RemoteShell> shell) {
    if (!shell->is_ready()) return;
    const std::lock_guard lock(mutex_);
    shells_.emplace_front(key, std::move(shell));
    if (shells_.size() > kMaxShells) shells_.pop_back();
  }

 private:
  using Entry = std::pair<std::string, std::unique_ptr<RemoteShell>>;
  static constexpr std::size_t kMaxShells = 32;  // each takes a process and three descriptors

  std::mutex mutex_;
  std::list<Entry> shells_;  // latest first
};

class SshTransport final : public Transport {
 public:
  explicit SshTransport(plan::ExecutorSpec spec) : spec_(std::move(spec)) {}

  Result<base::CommandResult> run(const base::Command& command) override {
    TRY(probe_after_ssh_timeout(spec_));
    auto result =
        RemoteShell::can_run(command) ? run_in_kept_shell(command) : run_in_own_session(command);
    if (!result && result.error().code == ErrorCode::not_found) {
      return Error(ErrorCode::not_found,
                   spec_.host + ": ssh not found on this host; install the OpenSSH client");
    }
    if (!result) return std::move(result).error().in(spec_.host);
    if (result->status == kSshFailed) {
      record_ssh_failure(spec_.host, result->errors);
      auto error = ssh_error(spec_.host, result->errors);
      if (error.code == ErrorCode::timeout) record_ssh_session(spec_.host, SshSession::lost);
      return error;
    }
    record_ssh_response(spec_.host);
    record_ssh_session(spec_.host, SshSession::completed);
    return result;
  }

  std::string host() const override { return spec_.host; }

 private:
  std::string logged(const base::Command& command) const {
    return fmt::format(
        "ssh {} {}",
        base::shell_word(spec_.host),
        command.logged_as.empty() ? base::redacted_line(command.argv) : command.logged_as);
  }

  Result<base::CommandResult> run_in_kept_shell(const base::Command& command) const {
    static IdleShells idle;
    TRY(base::check_canceled());
    const auto key = IdleShells::key_of(spec_);
    const auto shown = logged(command);
    base::log::debug("run {}", shown);
    const auto started = base::current_clock().now();
    auto shell = TRY(idle.take(key, spec_));
    auto result = shell->run(command);
    idle.put(key, std::move(shell));
    base::log::info("{} after {}: {}",
                    result ? fmt::format("exit status {}", result->status) : "no exit status",
                    base::format_duration(base::current_clock().now() - started),
                    shown);
    return result;
  }

  Result<base::CommandResult> run_in_own_session(base::Command command) const {
    command.logged_as = logged(command);
    command.argv = ssh_command(spec_, Connection::shared, base::shell_line(command.argv));
    command.separate_stderr = true;
    return base::run_command(command);
  }

  plan::ExecutorSpec spec_;
};

// An error message of ssh, its meaning, a remedy, and a code that shows whether a retry may help.
struct SshFailure {
  std::string_view pattern;
  std::string_view meaning;
  std::string_view remedy;
  ErrorCode code;
};

constexpr auto kSshFailures = std::to_array<SshFailure>({
    {kOtherMachine,
     "the name no longer leads to the machine that was confirmed",
     "check your ssh config, VPN and jump host; if the machine was reinstalled, start a new run",
     ErrorCode::refused},
    {"REMOTE HOST IDENTIFICATION HAS CHANGED",
     "the host key has changed",
     "if the host was reinstalled, remove the old key (ssh-keygen -R) and connect once manually; "
     "otherwise this may be a man-in-the-middle attack",
     ErrorCode::refused},
    {"Host key verification failed",
     "unknown host key",
     "connect once manually with ssh and verify the key",
     ErrorCode::refused},
    {"Permission denied",
     "access denied",
     "ssh must connect without prompting; use an agent or IdentityFile with a key in the host's "
     "authorized_keys",
     ErrorCode::refused},
    {"Too many authentication failures",
     "access denied",
     "ssh-agent offers too many keys; set IdentitiesOnly in ~/.ssh/config",
     ErrorCode::refused},
    {"Temporary failure in name resolution",  // EAI_AGAIN, for example while a VPN reconnects
     "no response from the name server",
     "check the network, or define the name in ~/.ssh/config",
     ErrorCode::timeout},
    {"Could not resolve hostname",
     "unknown host name",
     "correct the name, or define it in ~/.ssh/config",
     ErrorCode::refused},
    {"Bad configuration option", "invalid ssh configuration", "", ErrorCode::refused},
    {"Connection refused",
     "nothing is listening on the ssh port",
     "start sshd on that host, or correct the port in ~/.ssh/config",
     ErrorCode::timeout},
    {"timed out", "no response", "check the host and the network", ErrorCode::timeout},
    {"No route to host",
     "no route to the host",
     "check the host and the network",
     ErrorCode::timeout},
});

}  // namespace

Error ssh_error(const std::string& host, const std::string& errors) {
  const auto output = std::string(base::trim(errors));
  for (const auto& failure : kSshFailures) {
    if (!output.contains(failure.pattern)) continue;
    auto line = base::split(output, '\n').back();
    if (line.starts_with("ssh: ")) line.erase(0, line.find(' '));
    return {failure.code,
            fmt::format("{}: {} (ssh: {}){}{}",
                        host,
                        failure.meaning,
                        base::trim(line),
                        failure.remedy.empty() ? "" : ": ",
                        failure.remedy)};
  }
  return {ErrorCode::timeout,
          fmt::format("{}: connection lost{}{}", host, output.empty() ? "" : ": ", output)};
}

std::unique_ptr<Transport> ssh_transport(const plan::ExecutorSpec& spec) {
  return std::make_unique<SshTransport>(spec);
}

}  // namespace net
