// SPDX-License-Identifier: Apache-2.0
#include "net/secret.h"

#include "base/files.h"
#include "base/injected.h"
#include "base/text.h"
#include "net/login_backoff.h"
#include "net/nats_connection.h"
#include "net/secret_command.h"
#include "tests/support/fake_clock.h"
#include "tests/support/server_process.h"

#include <algorithm>

#include <doctest/doctest.h>
#include <fmt/format.h>

using namespace std::chrono_literals;

namespace {

// A command whose script the test can replace, and that counts its runs.
struct Vault {
  void set_script(const std::string& script) const { dir.file("script", script); }

  std::string command() const {
    return fmt::format("cd {} && printf x >>runs && . ./script", dir.path().string());
  }

  std::size_t runs() const { return base::read_or_empty(dir / "runs").size(); }

  support::TempDir dir;
  support::FakeClock clock{support::FakeClock::Waits::jump};
};

// Tells the time of `fake`, but lets child processes and sockets take their real time.
class SettableClock final : public base::Clock {
 public:
  explicit SettableClock(const base::Clock& fake) : fake_(fake) {}

  base::Time now() const override { return fake_.now(); }

  base::WallTime wall() const override { return real_.wall(); }

  bool wait(base::nanoseconds duration, const std::stop_token& stop) override {
    return real_.wait(duration, stop);
  }

 private:
  const base::Clock& fake_;
  base::Clock& real_ = base::current_clock();
};

struct TimedVault : Vault {
  SettableClock settable{clock};
  base::Injected<base::Clock> injected{settable};
};

struct GuardedServer {
  support::ServerProcess server{{.config = "authorization { user: app, password: sesame }"}};
};

struct LoginFixture : GuardedServer, TimedVault {
  base::Result<void> log_in() const {
    net::ConnectSettings settings;
    settings.servers = {fmt::format("nats://127.0.0.1:{}", server.port())};
    settings.auth = {.user = "app", .password = {.command = command()}};
    TRY(net::NatsConnection::open(settings));
    return {};
  }

  std::size_t rejections() const {
    const auto lines = base::split(server.log(), '\n');
    return static_cast<std::size_t>(std::ranges::count_if(
        lines, [](const auto& line) { return line.contains("authentication error"); }));
  }
};

}  // namespace

TEST_SUITE("secrets") {
  TEST_CASE_FIXTURE(LoginFixture, "a secret's command runs once for many connections") {
    set_script("echo 'a warning' >&2; echo sesame");
    for (int i = 0; i < 5; ++i) {
      CHECK(log_in());
      clock.advance(1h);
    }
    CHECK(runs() == 1);
  }

  TEST_CASE_FIXTURE(LoginFixture, "a rejected secret is fetched again, and the login is repeated") {
    set_script("echo expired");
    REQUIRE(net::read_secret({.command = command()}));
    clock.advance(1h);
    set_script("echo sesame");
    CHECK(log_in());
    CHECK(runs() == 2);
  }

  TEST_CASE_FIXTURE(LoginFixture, "an hour of polling with a wrong secret makes few attempts") {
    set_script("echo wrong");
    for (int second = 0; second < 3600; ++second) {
      REQUIRE_FALSE(log_in());
      clock.advance(1s);
    }
    CHECK(runs() == net::SecretCommand::kMaxRuns);
    CHECK(rejections() > 3);
    CHECK(rejections() < 20);
  }

  TEST_CASE_FIXTURE(LoginFixture, "a rejection says why no new secret could be fetched") {
    set_script("echo hunter2");
    REQUIRE_FALSE(log_in());
    clock.advance(1h);
    set_script("echo 'cannot renew hunter2: token expired' >&2; exit 2");
    const auto rejected = log_in();
    REQUIRE_FALSE(rejected);
    CHECK(rejected.error().what.ends_with("cannot renew ***: token expired"));
  }

  TEST_CASE_FIXTURE(TimedVault, "a failing command is quoted without its secret, and backs off") {
    set_script("secret=hunter; echo ${secret}2; echo \"no lease for ${secret}2\" >&2; exit 2");
    net::SecretCommand secret(command());
    for (int second = 0; second < 3600; ++second) {
      const auto read = secret.read();
      REQUIRE_FALSE(read);
      REQUIRE(read.error().what.ends_with("status 2: no lease for ***"));
      clock.advance(1s);
    }
    CHECK(runs() == net::SecretCommand::kMaxRuns);
  }

  TEST_CASE_FIXTURE(TimedVault,
                    "short-lived secrets are renewed for as long as servers accept them") {
    set_script("cat runs");
    net::SecretCommand secret(command());
    REQUIRE(secret.read());
    for (int renewal = 0; renewal < 2 * net::SecretCommand::kMaxRuns; ++renewal) {
      secret.note_acceptance();
      clock.advance(5min);
      const auto has_changed = secret.refresh_after_rejection();
      CHECK((has_changed && *has_changed));
    }
  }

  TEST_CASE_FIXTURE(TimedVault, "rejections delay only their own login, until a reset") {
    net::LoginBackoff backoff;
    for (int i = 0; i < 3; ++i) {
      CHECK(backoff.admit("app at A"));
      backoff.note_rejection("app at A", {base::ErrorCode::refused, "rejected"});
    }
    CHECK_FALSE(backoff.admit("app at A"));
    CHECK(backoff.admit("app at B"));
    backoff.reset();
    CHECK(backoff.admit("app at A"));
  }
}
