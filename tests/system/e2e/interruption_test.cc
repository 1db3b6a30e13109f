// SPDX-License-Identifier: Apache-2.0
#include "base/files.h"
#include "run/exit_code.h"
#include "tests/skip.h"
#include "tests/support/ended_with.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/support/wire.h"
#include "tests/system/e2e/jetstream_client.h"
#include "tests/system/e2e/js_clients.h"
#include "tests/system/e2e/kills.h"
#include "tests/system/e2e/testbed.h"

#include <atomic>
#include <thread>

#include <doctest/doctest.h>
#include <fmt/format.h>

using e2e::Testbed;
using support::Release;

using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;

namespace {

// A client that tries its configured servers in order and ignores lame duck notifications. It is
// served once it is authenticated and subscribed.
class PinnedClient {
 public:
  struct Delays {
    std::chrono::milliseconds login{};  // as for an expensive password hash
    std::chrono::milliseconds subscribe{};
    std::chrono::milliseconds reconnect{};
  };

  explicit PinnedClient(std::vector<int> ports) : PinnedClient(std::move(ports), Delays()) {}

  PinnedClient(std::vector<int> ports, const Delays& delays)
      : ports_(std::move(ports)),
        delays_(delays),
        thread_([this](const std::stop_token& stop) { live(stop); }) {}

  bool is_served() const { return served_; }

  bool was_notified() const { return notified_; }

  std::chrono::duration<double> longest_gap() const { return longest_gap_; }

 private:
  void live(const std::stop_token& stop) {
    auto gone = Clock::now();
    bool first = true;
    for (std::size_t i = 0; !stop.stop_requested(); ++i) {
      try {
        support::Wire wire(ports_[i % ports_.size()]);
        wire.info();
        std::this_thread::sleep_for(delays_.login);
        wire.send(R"(CONNECT {"verbose":false,"protocol":1,"name":"stubborn","lang":"none"})");
        std::this_thread::sleep_for(delays_.subscribe);
        wire.send("SUB orders.* 1");
        wire.sync();
        if (!first) longest_gap_ = std::max<Gap>(longest_gap_, Clock::now() - gone);
        first = false;
        served_ = true;
        listen(wire, stop);
      } catch (const support::WireError&) {  // the server is down or closed the connection
      }
      if (served_.exchange(false)) gone = Clock::now();
      std::this_thread::sleep_for(std::chrono::milliseconds(20) + delays_.reconnect);
    }
  }

  void listen(support::Wire& wire, const std::stop_token& stop) {
    while (!stop.stop_requested()) {
      try {
        const auto line = wire.next(std::chrono::milliseconds(100));
        if (!line) return;
        if (line->find("\"ldm\":true") != std::string::npos) notified_ = true;
        if (line->starts_with("PING")) wire.send("PONG");
      } catch (const support::WireError&) {  // no message received
      }
    }
  }

  using Gap = std::chrono::duration<double>;

  std::vector<int> ports_;
  Delays delays_;
  std::atomic<bool> served_ = false;
  std::atomic<bool> notified_ = false;
  std::atomic<Gap> longest_gap_ = Gap(0);
  std::jthread thread_;  // last member: stopped first
};

using Clients = std::vector<std::unique_ptr<PinnedClient>>;

void wait_until_served(const Clients& clients) {
  support::eventually("all clients are served", [&] {
    return std::all_of(
        clients.begin(), clients.end(), [](const auto& client) { return client->is_served(); });
  });
}

struct DrainOutcome {
  int exit_code = 0;
  std::ptrdiff_t max_unserved = 0;  // clients without a server at the same time
};

// Drains six clients from A to B. All must have a server afterwards.
DrainOutcome drain_six(const PinnedClient::Delays& delays, const std::string& limit_of_b = {}) {
  e2e::TestbedOptions options;
  options.from = Release::real("2.10");
  options.to = options.from;
  options.users = e2e::two_accounts();
  options.plan = "system_auth: { user: sys, password_file: sys.password }\n";
  Testbed testbed(options);
  testbed.file("sys.password", "sesame\n");
  testbed.file("B.conf", testbed.config_of("B") + limit_of_b);
  testbed.up();
  constexpr int kClients = 6;
  Clients clients;
  for (int i = 0; i < kClients; ++i) {
    clients.push_back(std::make_unique<PinnedClient>(
        std::vector{testbed.client_port("A"), testbed.client_port("B")}, delays));
  }
  wait_until_served(clients);
  auto running = testbed.start_natsctl({"drain", "A", testbed.plan()});
  std::ptrdiff_t most = 0;
  support::eventually(
      "the drain ends",
      [&] {
        most = std::max(most, std::count_if(clients.begin(), clients.end(), [](const auto& client) {
                          return !client->is_served();
                        }));
        return running->ended();
      },
      std::chrono::seconds(60));
  wait_until_served(clients);
  return {running->wait().exit_code, most};
}

}  // namespace

TEST_SUITE_BEGIN("e2e: interruption");

TEST_CASE("clients that know only one server are reported and do not prolong its downtime") {
  auto options = e2e::quick();
  options.from = Release::real("2.9");
  options.to = Release::real("2.10");
  Testbed testbed(options);
  testbed.up();
  Clients clients;
  for (const auto* node : {"A", "A", "A", "B", "B"})
    clients.push_back(std::make_unique<PinnedClient>(std::vector{testbed.client_port(node)}));
  wait_until_served(clients);
  CHECK(testbed.natsctl({"check", testbed.plan()}).has("5 × stubborn"));
  const auto result = testbed.natsctl({"upgrade", "--yes", testbed.plan()});
  CAPTURE(result.text);
  CHECK(result.exit_code == 0);
  wait_until_served(clients);
  for (const auto& client : clients)
    CHECK(client->longest_gap().count() < 20);
}

TEST_CASE("lame duck mode is cut short if none of its clients finds another server") {
  auto options = e2e::quick();
  options.from = Release::real("2.9");
  options.to = Release::real("2.10");
  Testbed testbed(options);
  testbed.up();
  Clients clients;
  for (int i = 0; i < 40; ++i)  // about 19 s of lame duck mode
    clients.push_back(std::make_unique<PinnedClient>(std::vector{testbed.client_port("A")}));
  wait_until_served(clients);
  const auto result = testbed.natsctl({"upgrade", "--yes", testbed.plan()});
  CHECK_MESSAGE(result.exit_code == 0, result.text);
  const auto journal = testbed.natsctl({"journal"});
  CHECK_MESSAGE(journal.has("stopped before lame duck mode was complete"), journal.text);
}

TEST_CASE("clients that try the same server first do not wait for the grace period") {
  if (!e2e::has_node_js()) return support::skip("Node.js is not installed");
  auto options = e2e::quick();
  options.from = Release::real("2.10");
  options.to = Release::real("newest");
  options.grace = "25s";
  options.users = e2e::two_accounts();
  options.plan = "system_auth: { user: sys, password_file: sys.password }\n";
  Testbed testbed(options);
  testbed.file("sys.password", "sesame\n");
  testbed.up();
  const e2e::JsClients clients(
      fmt::format("nats://127.0.0.1:{}", testbed.client_port("A")), 6, "app", "app");
  const auto result = testbed.natsctl({"upgrade", "--yes", testbed.plan()});
  CAPTURE(result.text);
  CHECK(result.exit_code == 0);
  CHECK_FALSE(result.has("lame duck mode will disconnect"));
  // A server logs this at the end of its grace period.
  CHECK(base::read_or_empty(testbed.path("state/A/server.log")).find("Closing existing clients") ==
        std::string::npos);
  CHECK(clients.count("closed") == 0);
}

TEST_CASE("a single server is restarted only if the plan accepts the brief downtime") {
  auto options = e2e::quick();
  options.members = {"A"};
  options.from = Release::real("2.9");
  options.to = Release::real("2.10");
  options.jetstream = true;
  options.accepted = {"no-rollback"};
  Testbed testbed(options);
  testbed.change_plan("use: always", "use: never");
  const auto config = testbed.config_of("A");
  // Removes the cluster block, which is last.
  testbed.file("A.conf", config.substr(0, config.find("cluster {")));
  testbed.up();
  e2e::JetStreamClient app({fmt::format("nats://127.0.0.1:{}", testbed.client_port("A"))});
  app.make_stream("ORDERS", 1);
  CHECK(app.publish_many("ORDERS.new", 100, 10) == 100);
  Clients clients;
  for (int i = 0; i < 3; ++i)
    clients.push_back(std::make_unique<PinnedClient>(std::vector{testbed.client_port("A")}));
  wait_until_served(clients);

  const auto checked = testbed.natsctl({"check", testbed.plan()});
  CAPTURE(checked.text);
  CHECK(checked.exit_code == 3);
  CHECK(support::problem_ids(checked.text) == support::Ids{"single-server"});
  CHECK(checked.has("offline  $G/ORDERS for about"));
  CHECK(testbed.natsctl({"upgrade", "--yes", testbed.plan()}).exit_code == 3);

  testbed.accept({"single-server"});
  const auto result = testbed.natsctl({"upgrade", "--yes", testbed.plan()});
  CAPTURE(result.text);
  CHECK(result.exit_code == 0);
  CHECK(testbed.version("A") == options.to.version);
  wait_until_served(clients);
  for (const auto& client : clients) {
    CHECK(client->was_notified());
    CHECK(client->longest_gap().count() < 20);
  }
  CHECK(app.state("ORDERS")["messages"].integer() == 100);
}

TEST_CASE("a drain closes clients no faster than the other servers authenticate them") {
  const auto drain = drain_six({.login = 600ms});
  CHECK(drain.exit_code == 0);
  CHECK(drain.max_unserved <= 2);
}

TEST_CASE("a drain closes clients no faster than they subscribe again") {
  const auto drain = drain_six({.subscribe = 600ms});
  CHECK(drain.exit_code == 0);
  CHECK(drain.max_unserved <= 2);
}

TEST_CASE("resume starts a stopped single server although the probe cannot connect") {
  auto options = e2e::quick();
  options.members = {"A"};
  options.plan = "probe: { max_gap: 1m }\n";
  Testbed testbed(options);
  testbed.change_plan("use: always", "use: never");
  testbed.accept({"single-server"});
  testbed.up();
  run_until(testbed, {"upgrade", "--yes", testbed.plan()}, "after step_started A/restart-node");
  kill_server(testbed, "A");
  const auto resumed = testbed.natsctl({"resume"});
  CHECK_MESSAGE(support::ended_with(resumed, run::Reason::paused), resumed.text);
  CHECK(testbed.version("A") == options.to.version);
}

TEST_SUITE_END();
