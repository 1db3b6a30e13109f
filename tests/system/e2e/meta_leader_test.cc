// SPDX-License-Identifier: Apache-2.0
#include "actions/jetstream/meta_leader.h"

#include "base/files.h"
#include "base/text.h"
#include "nats/config_parser.h"
#include "net/nats_connection.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/support/wire.h"
#include "tests/system/e2e/jetstream_client.h"
#include "tests/system/e2e/testbed.h"

#include <csignal>

#include <doctest/doctest.h>
#include <fmt/format.h>

using e2e::Testbed;
using e2e::TestbedOptions;
using support::Release;

namespace {

namespace fs = std::filesystem;

// Servers A, B and D with JetStream.
TestbedOptions three_with_jetstream(const std::string& from, const std::string& to) {
  TestbedOptions options;
  options.members = {"A", "B", "D"};
  options.from = Release::real(from);
  options.to = Release::real(to);
  options.jetstream = true;
  options.gate_timeout = "60s";
  return options;
}

// Records the successive leaders of the meta group.
class Leaders {
 public:
  explicit Leaders(const Testbed& testbed) : testbed_(testbed) {}

  void observe() {
    std::vector<cluster::ServerResponse> answers;
    for (const auto* node : {"A", "B", "D"}) {
      try {
        const auto jsz = support::http_get(testbed_.monitor_port(node), "/jsz").json();
        answers.push_back({{"", node, "", ""}, jsz});
      } catch (const std::exception&) {
        continue;  // it is down
      }
    }
    const auto leader = actions::meta_leader_of(answers);
    if (!leader.empty() && (seen.empty() || seen.back() != leader)) seen.push_back(leader);
  }

  std::vector<std::string> seen;

 private:
  const Testbed& testbed_;
};

// Upgrades the cluster. `observe` is called all the time; if it returns true, natsctl is killed, and
// the run resumed.
e2e::CommandOutput upgrade_with_one_move(const Testbed& testbed,
                                         const std::function<bool()>& observe) {
  Leaders leaders(testbed);
  support::eventually("there is a meta leader", [&] {
    leaders.observe();
    return !leaders.seen.empty();
  });
  auto upgrade = testbed.start_natsctl({"upgrade", "--yes", testbed.plan()});
  support::eventually(
      "the upgrade ends",
      [&] {
        leaders.observe();
        if (observe()) {
          upgrade->signal(SIGKILL);
          upgrade->wait();
          upgrade = testbed.start_natsctl({"resume"});
        }
        return upgrade->ended();
      },
      std::chrono::minutes(5));
  auto result = upgrade->wait();
  CAPTURE(result.text);
  CHECK(result.exit_code == 0);
  const auto seen = base::join(leaders.seen, ", ");
  CAPTURE(seen);
  REQUIRE(leaders.seen.size() == 2);
  const auto reported = fmt::format("transferred JetStream meta leadership from {} to {}",
                                    leaders.seen.front(),
                                    leaders.seen.back());
  CHECK(testbed.natsctl({"report"}).has(reported));
  return result;
}

bool is_any_upgraded(const Testbed& testbed) {
  const auto version = Release::real("newest").version;
  return testbed.version("A") == version || testbed.version("B") == version ||
         testbed.version("D") == version;
}

// The password of natsctl's users on the temporary node, read while that node runs.
struct Password {
  std::string text;
  fs::perms of_its_file = fs::perms::none;

  void observe(const Testbed& testbed) {
    const auto file = testbed.path("state/C/C.conf");
    const auto config =
        text.empty() && fs::exists(file) ? base::read_file(file) : base::Result<std::string>("");
    const auto tree = nats::parse_config(config ? *config : "", file);
    const auto* login = tree ? tree->find("authorization") : nullptr;
    if (!login) return;
    text = login->find("users")->items().front().find("password")->as_text();
    of_its_file = fs::status(file).permissions();
  }
};

}  // namespace

TEST_SUITE("e2e: meta leader") {
  TEST_CASE("slow: from 2.9 to 2.10 the meta leadership is transferred once, on request") {
    auto options = three_with_jetstream("2.9", "2.10");
    options.users = e2e::two_accounts("jetstream: enabled, ");
    options.plan = "system_auth: { user: sys, password_file: sys.password }\n";
    const Testbed testbed(options);
    testbed.file("sys.password", "sesame\n");
    testbed.accept({"no-rollback"});
    testbed.up();
    upgrade_with_one_move(testbed, [] { return false; });
  }

  TEST_CASE(
      "slow: without a system account user anywhere, natsctl moves clients and leaders itself") {
    const Testbed testbed(three_with_jetstream("2.10", "newest"));
    testbed.change_plan("use: always", "use: auto");
    testbed.accept({"series-skipped"});
    testbed.up();
    std::vector<std::unique_ptr<net::NatsConnection>> clients;
    for (int i = 0; i < 12; ++i) {
      net::ConnectSettings settings;
      settings.servers = base::split(testbed.urls(), ',');
      settings.name = fmt::format("app-{}", i);
      settings.reconnect = net::ConnectSettings::Reconnect::forever;
      auto opened = net::NatsConnection::open(settings);
      REQUIRE(opened);
      clients.push_back(*std::move(opened));
    }
    e2e::JetStreamClient(base::split(testbed.urls(), ',')).make_stream("ORDERS", 3);
    CHECK(testbed.natsctl({"check", testbed.plan()}).exit_code == 0);

    Password password;
    bool killed = false;
    const auto result = upgrade_with_one_move(testbed, [&] {
      password.observe(testbed);
      for (const auto& client : clients)
        CHECK_FALSE(client->server().ends_with(fmt::format(":{}", testbed.client_port("C"))));
      // In the middle of the first member: the resumed run must find its access again.
      const bool first = !killed && is_any_upgraded(testbed);
      killed = killed || first;
      return first;
    });
    const auto report = testbed.natsctl({"report"});
    CAPTURE(report.text);
    CHECK(report.has("drained in"));
    CHECK_FALSE(report.has("lame duck mode will disconnect the remaining clients"));
    CHECK_FALSE(result.has("lame duck mode will transfer"));

    // Nothing of the access is left, and its password is written nowhere else.
    CHECK(testbed.kept().find("C/") == std::string::npos);
    CHECK_FALSE(testbed.answers("C"));
    REQUIRE_FALSE(password.text.empty());
    CHECK(password.of_its_file == (fs::perms::owner_read | fs::perms::owner_write));
    for (const auto& entry : fs::recursive_directory_iterator(testbed.dir_ / "natsctl-state")) {
      if (!entry.is_regular_file()) continue;
      CAPTURE(entry.path());
      CHECK(base::read_file(entry.path())->find(password.text) == std::string::npos);
    }
    CHECK_FALSE(result.has(password.text));
    for (auto& client : clients)
      client->close();
  }
}
