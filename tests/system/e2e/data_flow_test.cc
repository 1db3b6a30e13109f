// SPDX-License-Identifier: Apache-2.0

// Message delivery after changes that do not affect any leader, replica or /healthz. Checked by
// publishing on each server.
#include "base/files.h"
#include "base/proc.h"
#include "base/text.h"
#include "tests/support/ended_with.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/system/e2e/jetstream_client.h"
#include "tests/system/e2e/testbed.h"

#include <atomic>
#include <csignal>
#include <filesystem>

#include <doctest/doctest.h>
#include <fmt/format.h>

using e2e::JetStreamClient;
using e2e::Testbed;
using e2e::TestbedOptions;

namespace {

constexpr auto kLong = std::chrono::seconds(40);

// Clients without a user belong to account APP. Takes the imports and exports of APP, and
// additional accounts.
std::string accounts(const std::string& shares = "", const std::string& more = "") {
  return "accounts {\n  SYS { users: [ { user: sys, password: sesame } ] }\n"
         "  APP { jetstream: enabled, users: [ { user: app, password: app } ], " +
         shares + " }\n" + more + "}\nsystem_account: SYS\nno_auth_user: app\n";
}

struct Accounts {
  TestbedOptions options;
  std::unique_ptr<Testbed> testbed;
  std::string config;  // the accounts section of every config

  Accounts() {
    options.members = {"A", "B", "D"};
    options.from = options.to = support::Release::real("2.10");
    options.jetstream = true;
    options.users = config = accounts();
    testbed = std::make_unique<Testbed>(options);
    testbed->up();
  }

  void change(const std::string& to) {
    for (const auto& node : options.members) {
      auto text = *base::read_file(testbed->path(node + ".conf"));
      text.replace(text.find(config), config.size(), to);
      testbed->file(node + ".conf", text);
    }
    config = to;
  }

  e2e::CommandOutput apply_config() const {
    return testbed->natsctl({"reload", "--yes", testbed->plan()});
  }

  std::unique_ptr<net::NatsConnection> connect(const std::string& user,
                                               const std::string& node,
                                               const std::string& name = "test") const {
    net::ConnectSettings settings;
    settings.servers = {
        fmt::format("nats://{}:{}@127.0.0.1:{}", user, user, testbed->client_port(node))};
    settings.name = name;
    auto opened = net::NatsConnection::open(settings);
    REQUIRE_MESSAGE(opened, opened.error().what);
    return *std::move(opened);
  }

  void publish_at_each(const std::string& user, const std::string& subject) const {
    for (const auto& node : options.members) {
      const auto client = connect(user, node);
      REQUIRE(client->publish(subject, "x"));
      REQUIRE(client->flush(std::chrono::seconds(2)));
    }
  }
};

// Returns the member that is upgraded first. The meta leader is last.
std::string first_upgraded(const Testbed& testbed) {
  return testbed.natsctl({"status", testbed.before()}).has("meta leader A (") ? "B" : "A";
}

void lead(JetStreamClient& client, const std::string& stream, const std::string& node) {
  support::eventually(
      node + " leads " + stream,
      [&] {
        if (client.leader(stream) == node) return true;
        client.api("STREAM.LEADER.STEPDOWN." + stream);
        return false;
      },
      kLong);
}

}  // namespace

TEST_SUITE("e2e: data flow") {
  TEST_CASE("slow: interrupted message flows are repaired or reported") {
    Accounts cluster;
    auto& testbed = *cluster.testbed;
    JetStreamClient client(base::split(testbed.urls(), ','));
    client.make_stream("EVENTS", 3, R"({"subjects":["edge.>"]})");

    // A stream imports from an account that a reload adds. Its leader is reloaded first, and the
    // other servers discard the interest that it propagates.
    lead(client, "EVENTS", first_upgraded(testbed));
    const std::string edge =
        "  EDGE { users: [ { user: edge, password: edge } ], exports: [ { stream: 'edge.>' } ] }\n";
    const std::string from_edge = "{ stream: { account: EDGE, subject: 'edge.>' } }";
    cluster.change(accounts("imports: [ " + from_edge + " ]", edge));
    const auto reloaded = cluster.apply_config();
    CAPTURE(reloaded.text);
    REQUIRE(reloaded.exit_code == 0);
    cluster.publish_at_each("edge", "edge.1");
    support::eventually("the stream has what was published at every server",
                        [&] { return client.state("EVENTS")["messages"].integer() == 3; });

    // Same for a client, which reconnects only by itself.
    std::atomic<int> received = 0;
    const auto listen = [&] {
      auto listener = cluster.connect("app", first_upgraded(testbed), "listener");
      REQUIRE(listener->subscribe("shop.>", "", [&](const auto&) { ++received; }));
      REQUIRE(listener->flush(std::chrono::seconds(2)));
      return listener;
    };
    auto listener = listen();
    cluster.change(
        accounts("imports: [ " + from_edge + ", { stream: { account: SHOP, subject: 'shop.>' } } ]",
                 edge + "  SHOP { users: [ { user: shop, password: shop } ], exports: [ { stream: "
                        "'shop.>' } ] }\n"));
    const auto paused = cluster.apply_config();
    CAPTURE(paused.text);
    CHECK(support::ended_with(paused, run::Reason::step_failed));
    CHECK(paused.has("listener"));
    // Servers that have not loaded their config yet discard the interest again.
    auto resumed = paused;
    for (int again = 0; again < 2 && support::ended_with(resumed, run::Reason::step_failed);
         ++again) {
      listener.reset();  // with two connections the interest is unchanged and not propagated again
      listener = listen();
      resumed = testbed.natsctl({"resume"});
    }
    CAPTURE(resumed.text);
    REQUIRE(resumed.exit_code == 0);
    received = 0;
    cluster.publish_at_each("shop", "shop.1");
    support::eventually("the client receives what was published at every server",
                        [&] { return received == 3; });

    // One server cannot create a consumer because a file blocks its directory. Its /healthz fails
    // permanently, but the upgrade must be possible.
    client.make_stream("ORDERS", 3);
    client.make_consumer("ORDERS", "GHOST");
    const auto place = testbed.path("jetstream/B/jetstream/APP/streams/ORDERS/obs/GHOST");
    support::eventually("every server has the consumer",
                        [&] { return std::filesystem::exists(place); });
    const auto stopped = base::identify(testbed.pid_of("B"));
    REQUIRE(stopped);
    ::kill(stopped->pid, SIGINT);  // as the meta leader, it hands over first
    support::eventually("B has ended", [&] { return !base::is_alive(*stopped); });
    std::filesystem::remove_all(place);
    REQUIRE(base::write_file(place, "in the way"));
    testbed.manual_start("B", cluster.options.from.binary);
    testbed.wait_for_stable_meta_group();
    auto text = *base::read_file(testbed.path("A.conf"));
    testbed.file("A.conf", text + "max_pending: 10000000\n");  // requires a restart
    e2e::CommandOutput check;
    support::eventually(
        "the consumer is named",
        [&] {
          check = testbed.natsctl({"check", "--playbook", "reload", testbed.plan()});
          return support::finds(check.text, "stream-unhealthy", "APP/ORDERS/GHOST");
        },
        kLong);
    CHECK(check.exit_code == 3);
    CHECK_FALSE(check.has("nats consumer rm"));  // a consumer that only lags looks the same
    testbed.accept({"stream-unhealthy:ORDERS/GHOST"});
    support::eventually(
        "B has rejoined JetStream",
        [&] {
          return testbed.natsctl({"check", "--playbook", "reload", testbed.plan()}).exit_code == 0;
        },
        kLong);
    const auto restarted = cluster.apply_config();
    CAPTURE(restarted.text);
    CHECK(restarted.exit_code == 0);
    CHECK(testbed.varz("A")["max_pending"].integer() == 10000000);
  }
}
