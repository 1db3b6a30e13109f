// SPDX-License-Identifier: Apache-2.0
#include "base/redact.h"
#include "base/shell.h"
#include "base/text.h"
#include "net/ssh_command.h"
#include "net/transport.h"

#include <array>

#include <fmt/core.h>

namespace net {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

constexpr int kSshFailed = 255;  // Source: ssh(1), EXIT STATUS

class SshTransport final : public Transport {
 public:
  explicit SshTransport(const plan::ExecutorSpec& spec)
      : host_(spec.host), options_(ssh_command(spec, Connection::shared)) {}

  Result<base::CommandResult> run(const base::Command& command) override {
    auto over_ssh = command;
    over_ssh.argv = options_;
    over_ssh.argv.insert(over_ssh.argv.end(), {"--", host_, base::shell_line(command.argv)});
    over_ssh.separate_stderr = true;
    over_ssh.logged_as = fmt::format("ssh {} {}", host_, base::redacted_line(command.argv));
    auto result = base::run_command(over_ssh);
    if (!result && result.error().code == ErrorCode::not_found) {
      return Error(ErrorCode::not_found,
                   host_ + ": ssh not found on this host; install the OpenSSH client");
    }
    if (!result) return std::move(result).error().in(host_);
    if (result->status == kSshFailed) return ssh_error(host_, result->errors);
    return result;
  }

  std::string host() const override { return host_; }

 private:
  std::string host_;
  std::vector<std::string> options_;
};

// An error message of ssh, its meaning, a remedy, and a code that shows whether a retry may help.
struct SshFailure {
  std::string_view pattern;
  std::string_view meaning;
  std::string_view remedy;
  ErrorCode code;
};

constexpr auto kSshFailures = std::to_array<SshFailure>({
    {"REMOTE HOST IDENTIFICATION HAS CHANGED",
     "the host key has changed",
     "if the host was reinstalled, remove the old key (ssh-keygen -R) and connect once manually; "
     "otherwise this may be a man-in-the-middle attack",
     ErrorCode::refused},
    {"Host key verification failed",
     "unknown host key",
     "connect once manually with ssh and compare the key",
     ErrorCode::refused},
    {"Permission denied",
     "access denied",
     "ssh must connect without prompting; use an agent or IdentityFile with a key in its "
     "authorized_keys",
     ErrorCode::refused},
    {"Too many authentication failures",
     "access denied",
     "the agent offers too many keys; set IdentitiesOnly in ~/.ssh/config",
     ErrorCode::refused},
    {"Could not resolve hostname",
     "unknown host name",
     "correct it, or define it in ~/.ssh/config",
     ErrorCode::refused},
    {"Bad configuration option", "invalid ssh configuration", "", ErrorCode::refused},
    {"Connection refused",
     "no listener on the ssh port",
     "start sshd there, or correct the port in ~/.ssh/config",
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
    if (output.find(failure.pattern) == std::string::npos) continue;
    const auto line = base::split(output, '\n').back();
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
