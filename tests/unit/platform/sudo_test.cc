// SPDX-License-Identifier: Apache-2.0
#include "platform/sudo.h"

#include <utility>

#include <doctest/doctest.h>

namespace {

// A host whose sudo accepts only "sesame", and otherwise prints `rejection`.
class HostWithSudo final : public net::Transport {
 public:
  explicit HostWithSudo(std::string rejection) : rejection_(std::move(rejection)) {}

  base::Result<base::CommandResult> run(const base::Command& command) override {
    if (command.input == "sesame\n") return base::CommandResult{.status = 0};
    return base::CommandResult{.status = 1,
                               .errors = command.input.empty()
                                             ? "sudo: interactive authentication is required"
                                             : rejection_};
  }

  std::string host() const override { return "h1"; }

 private:
  std::string rejection_;
};

// Returns the accepted password, or the error, for an operator who first mistypes it.
std::string password_after(const std::string& rejection) {
  int prompts = 0;
  const auto type = [&](const std::string&) -> base::Result<std::string> {
    return std::string(++prompts == 1 ? "typo" : "sesame");
  };
  platform::set_sudo_password_source({.read = type, .attempts = 3});
  HostWithSudo host(rejection);
  const auto password = platform::sudo_password(host);
  platform::set_sudo_password_source({});
  return password ? *password : password.error().what;
}

}  // namespace

TEST_SUITE("platform: sudo") {
  TEST_CASE("a wrong password is asked for again, in the words of each sudo") {
    CHECK(password_after("sudo: 1 incorrect password attempt") == "sesame");
    CHECK(password_after("sudo-rs: Maximum 3 incorrect authentication attempts") == "sesame");
    CHECK(password_after("sudo: Authentication failed, try again.\n"
                         "sudo: Authentication required but not attempted\n") == "sesame");
    CHECK(password_after("sudo: I'm sorry deploy. I'm afraid I can't do that")
              .contains("grant access"));
  }
}
