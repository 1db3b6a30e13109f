// SPDX-License-Identifier: Apache-2.0
#include "net/ssh_timeouts.h"

#include "base/environment.h"
#include "base/files.h"
#include "base/injected.h"
#include "net/ssh_command.h"
#include "net/transport.h"
#include "tests/skip.h"
#include "tests/support/environment.h"
#include "tests/support/fake_clock.h"
#include "tests/support/temp_dir.h"

#include <algorithm>
#include <cstdlib>

#include <doctest/doctest.h>

namespace {

// An ssh that records the timeout of each attempt. It fails with the text of the file `error`, if
// that exists.
struct FakeSsh {
  FakeSsh() {
    plan::fs::permissions(dir.file("ssh", R"(#!/bin/sh
cd "${0%/*}"
for word; do case $word in ConnectTimeout=*) printf '%s ' "${word#*=}" >>timeouts ;; esac; done
! cat error >&2 2>/dev/null || exit 255
exec sh -c "$word"
)"),
                          plan::fs::perms::owner_all);
    ::setenv("PATH", (dir.path().string() + ":" + path).c_str(), 1);
  }

  ~FakeSsh() {
    ::setenv("PATH", path.c_str(), 1);
    net::record_ssh_response(host);
  }

  base::Result<base::CommandResult> run() const {
    return net::ssh_transport({.type = "ssh", .host = host})->run({.argv = {"true"}});
  }

  std::string timeouts() const { return base::read_or_empty(dir / "timeouts"); }

  const support::TempDir dir;
  const std::string path = base::environment_variable("PATH");
  const std::string host = dir.path().filename().string();
};

constexpr const char* kTimedOut = "ssh: connect to host h1 port 22: Connection timed out";

}  // namespace

TEST_SUITE("net: ssh command") {
  TEST_CASE("the operator's agent is not forwarded, whatever the ssh config says") {
    const auto argv =
        net::ssh_command({.type = "ssh", .host = "h1"}, net::Connection::tunnel, "true");
    CHECK(std::ranges::count(argv, "ForwardAgent=no") == 1);
  }

  TEST_CASE("ssh ignores what its config sets up for interactive sessions") {
    if (!base::run_command({{"ssh", "-V"}})) return support::skip("ssh is not installed");
    const support::TempDir dir;
    const auto config = dir.file("config",
                                 "RemoteCommand tmux attach\nPermitLocalCommand yes\n"
                                 "LocalForward 8222 localhost:8222\nExitOnForwardFailure yes\n");
    const auto settings = [&](net::Connection connection) {
      // -G prints the settings, and does not connect.
      const auto result = base::run_command({net::ssh_command(
          {.type = "ssh", .host = "127.0.0.1", .ssh_config = config}, connection, "true", {"-G"})});
      REQUIRE((result && result->ok()));
      return result->output;
    };
    const auto of_command = settings(net::Connection::shared);
    CHECK(of_command.find("\nlocalforward") == std::string::npos);
    CHECK(of_command.find("permitlocalcommand no") != std::string::npos);
    CHECK(settings(net::Connection::tunnel).find("exitonforwardfailure no") != std::string::npos);
  }

  TEST_CASE("the shared connection moves if the runtime directory is removed at a logout") {
    const support::TempDir dir;
    const support::ScopedVariable runtime("XDG_RUNTIME_DIR", (dir / "run").string());
    const auto uses_runtime_directory = [&] {
      const auto argv =
          net::ssh_command({.type = "ssh", .host = "h1"}, net::Connection::shared, "true");
      return std::ranges::any_of(argv, [&](const std::string& word) {
        return word.starts_with("ControlPath=" + dir.path().string());
      });
    };
    plan::fs::create_directory(dir / "run");
    CHECK(uses_runtime_directory());
    plan::fs::remove_all(dir / "run");
    CHECK_FALSE(uses_runtime_directory());
  }

  TEST_CASE("a name server that does not respond is retried, and an unknown name is not") {
    const auto code = [](const std::string& cause) {
      return net::ssh_error("h1", "ssh: Could not resolve hostname h1: " + cause).code;
    };
    CHECK(code("Temporary failure in name resolution") == base::ErrorCode::timeout);
    CHECK(code("Name or service not known") == base::ErrorCode::refused);
  }
}

TEST_SUITE("net: ssh timeouts") {
  TEST_CASE_FIXTURE(FakeSsh, "attempts are short after a timeout, until the host responds") {
    dir.file("error", kTimedOut);
    CHECK_FALSE(run());
    const auto again = run();
    REQUIRE_FALSE(again);
    CHECK(again.error().code == base::ErrorCode::timeout);
    CHECK(timeouts() == "10 1 ");

    plan::fs::remove(dir / "error");
    CHECK(run());
    CHECK_FALSE(net::has_ssh_timed_out(host));
  }

  TEST_CASE_FIXTURE(FakeSsh, "a refused connection does not shorten the next attempt") {
    dir.file("error", "ssh: connect to host h1 port 22: Connection refused");
    CHECK_FALSE(run());
    CHECK_FALSE(run());
    CHECK(timeouts() == "10 10 ");
  }

  TEST_CASE_FIXTURE(FakeSsh, "a host that is too slow for short attempts gets a full one again") {
    support::FakeClock clock(support::FakeClock::Waits::jump);
    const base::Injected<base::Clock> injected(clock);
    dir.file("error", kTimedOut);
    net::record_ssh_failure(host, kTimedOut);
    clock.advance(std::chrono::seconds(15));
    CHECK_FALSE(run());
    CHECK(timeouts() == "1 ");
    CHECK(net::ssh_outage_duration(host) >= std::chrono::seconds(15));
    clock.advance(std::chrono::seconds(5));
    CHECK_FALSE(net::has_ssh_timed_out(host));
  }
}
