// SPDX-License-Identifier: Apache-2.0
#include "platform/sudo.h"

#include "base/text.h"
#include "platform/host/host_script.h"

#include <map>
#include <mutex>
#include <optional>
#include <utility>

#include <fmt/core.h>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

// Ignore cached sudo credentials, because they may expire during the run.
constexpr const char* kTrySudoScript = R"sh([ "$(id -u)" = 0 ] || LC_ALL=C sudo -n -k true)sh";

// "authentication is required" is the message from sudo-rs.
Result<bool> asks_for_password(net::Transport& transport) {
  const auto result =
      TRY(transport.run({.argv = {"sh", "-c", kTrySudoScript}, .separate_stderr = true}));
  return result.errors.contains("password is required") ||
         result.errors.contains("authentication is required");
}

// Returns the last line of sudo's error output, or an empty string if the password is accepted.
Result<std::string> check_sudo_password(net::Transport& transport, const std::string& password) {
  const auto script =
      std::string(sudo_script()) + "\nread_sudo_password; export LC_ALL=C; run_sudo true";
  const auto result = TRY(transport.run(
      {.argv = {"sh", "-c", script}, .input = password + "\n", .separate_stderr = true}));
  if (result.ok()) return std::string();
  auto lines = base::split(result.errors, '\n');
  // sudo-rs asks again after a wrong password, and from 0.2.11 on then reports that it got none.
  std::erase_if(lines, [](auto& line) {
    return line.empty() || line.starts_with("This incident") || line.ends_with("but not attempted");
  });
  return lines.empty() ? fmt::format("exit status {}", result.status) : lines.back();
}

class SudoPasswords {
 public:
  void reset(SudoPasswordSource source) {
    const std::lock_guard guard(mutex_);
    source_ = std::move(source);
    by_host_.clear();
    latest_.clear();
    refusal_.reset();
  }

  Result<std::string> of(net::Transport& transport) {
    const auto host = transport.host();
    std::unique_lock lock(mutex_);
    if (!source_.read) return std::string();
    if (!by_host_.contains(host)) {
      lock.unlock();
      const bool is_needed = TRY(asks_for_password(transport));
      lock.lock();
      if (is_needed && !by_host_.contains(host)) TRY(find_accepted(transport));
      by_host_.emplace(host, is_needed ? latest_ : std::string());
    }
    return by_host_.at(host);
  }

 private:
  // Makes `latest_` a password that the host accepts.
  Result<void> find_accepted(net::Transport& transport) {
    int attempts = source_.attempts;
    while (!refusal_) {
      if (latest_.empty()) {
        --attempts;
        TRY(read_next(transport.host()));
      }
      const auto said = TRY(check_sudo_password(transport, latest_));
      if (said.empty()) return {};
      latest_.clear();
      const bool is_wrong = said.contains("incorrect") || said.contains("Authentication failed");
      if (!is_wrong || attempts == 0 || source_.attempts == 1)
        refuse(transport.host(), said, is_wrong);
    }
    return *refusal_;
  }

  Result<void> read_next(const std::string& host) {
    auto password = source_.read(host);
    if (password && !password->empty()) {
      latest_ = *std::move(password);
      return {};
    }
    refusal_ =
        Error(ErrorCode::refused,
              fmt::format("sudo on {} needs a password: {}",
                          host,
                          password ? "the password provided was empty" : password.error().what));
    return *refusal_;
  }

  void refuse(const std::string& host, const std::string& said, bool is_wrong) {
    refusal_ =
        Error(ErrorCode::refused,
              fmt::format("sudo failed on {}: {} ({})",
                          host,
                          said,
                          is_wrong ? "provide the password of the user that natsctl logs in as"
                                   : "grant access as shown in examples/ssh-systemd/sudoers"));
  }

  std::mutex mutex_;
  SudoPasswordSource source_;
  std::map<std::string, std::string> by_host_;
  std::string latest_;
  std::optional<Error> refusal_;
};

SudoPasswords& sudo_passwords() {
  static SudoPasswords all;
  return all;
}

}  // namespace

void set_sudo_password_source(SudoPasswordSource source) {
  sudo_passwords().reset(std::move(source));
}

Result<bool> is_root_login(net::Transport& transport) {
  const auto result = TRY(transport.run({.argv = {"id", "-u"}, .separate_stderr = true}));
  return ("\n" + result.output).ends_with("\n0\n");  // the login shell may print lines before it
}

Result<std::string> sudo_password(net::Transport& transport) {
  return sudo_passwords().of(transport);
}

}  // namespace platform
