// SPDX-License-Identifier: Apache-2.0
#include "net/simple_client.h"
#include "probe/confirmed_publisher.h"
#include "probe/probe_limits.h"
#include "probe/traffic_probe.h"
#include "tests/support/eventually.h"
#include "tests/support/server_process.h"
#include "tests/support/wire.h"

#include <csignal>
#include <set>

#include <doctest/doctest.h>

using namespace std::chrono_literals;

namespace {

using probe::MessageLedger;

base::Time at(base::nanoseconds passed) {
  return base::Time{} + passed;
}

constexpr const char* kConfig = "lame_duck_duration: \"30s\"\nlame_duck_grace_period: \"1s\"\n";

// Two real servers, A and B, in a cluster.
struct Cluster {
  support::ServerProcess a{{.release = support::Release::real("2.10"),
                            .name = "A",
                            .config = kConfig,
                            .clustered = true,
                            .cluster_name = "demo",
                            .monitored = true}};
  support::ServerProcess b{{.release = support::Release::real("2.10"),
                            .name = "B",
                            .config = kConfig,
                            .clustered = true,
                            .cluster_name = "demo",
                            .routes = {a.cluster_port()},
                            .monitored = true}};
  base::Clock* const clock = &base::current_clock();

  probe::ProbeSettings settings() const {
    probe::ProbeSettings settings;
    settings.servers = {{"127.0.0.1", a.port()}, {"127.0.0.1", b.port()}};
    settings.rate = 200;
    settings.subscribers = 2;
    return settings;
  }
};

// Returns the names of a server's clients.
std::multiset<std::string> client_count(const support::ServerProcess& server) {
  std::multiset<std::string> names;
  const auto connz = support::http_get(server.monitor_port(), "/connz").json();
  for (const auto& connection : connz["connections"].items())
    names.insert(connection["name"].text());
  return names;
}

}  // namespace

TEST_SUITE("probe: ledger") {
  TEST_CASE("a confirmed message counts as lost if it is not received in time") {
    MessageLedger ledger;
    const int sub = ledger.add_subscriber(MessageLedger::Kind::handover);
    for (int i = 0; i < 3; ++i)
      ledger.next_number(at(1s));
    ledger.confirmed(0, at(1s));
    ledger.confirmed(1, at(1s));
    ledger.received(sub, 0, 0, at(1100ms));
    CHECK(ledger.result(at(2s), false).handover.lost == 0);
    CHECK(ledger.result(at(20s), false).handover.lost == 1);
    CHECK(ledger.result(at(2s), true).lost_numbers == std::vector<std::int64_t>{1});
    CHECK(ledger.result(at(2s), true).handover.slowest == 100ms);
    CHECK_FALSE(ledger.complete());
    ledger.received(sub, 0, 1, at(3s));
    CHECK(ledger.complete());
  }

  TEST_CASE("loss and gaps count except during an outage of the probe's own tunnel") {
    MessageLedger ledger;
    const int sub = ledger.add_subscriber(MessageLedger::Kind::handover);
    for (const auto time : {1s, 20s, 40s, 41s, 42s})
      ledger.confirmed(ledger.next_number(at(time)), at(time));
    CHECK(ledger.add_outage(at(5s), at(15s)));
    CHECK_FALSE(ledger.add_outage(at(10s), at(30s)));
    ledger.received(sub, 0, 0, at(1s));
    ledger.received(sub, 0, 2, at(40s));
    ledger.received(sub, 0, 4, at(42s));
    const auto result = ledger.result(at(50s), true);
    CHECK(result.lost_numbers == std::vector<std::int64_t>{3});
    CHECK(result.handover.longest_gap == 2s);
  }

  TEST_CASE("a repeated message is a duplicate only on the same connection") {
    MessageLedger ledger;
    const int sub = ledger.add_subscriber(MessageLedger::Kind::handover);
    ledger.next_number(at(1s));
    ledger.received(sub, 0, 0, at(1s));
    ledger.received(sub, 1, 0, at(1s));
    CHECK(ledger.result(at(1s), true).handover.duplicated == 0);
    ledger.received(sub, 1, 0, at(1s));
    CHECK(ledger.result(at(1s), true).handover.duplicated == 1);
    CHECK(ledger.result(at(1s), true).handover.received == 1);
  }

  TEST_CASE(
      "the longest gap is measured between two arrivals, and a result round-trips through JSON") {
    MessageLedger ledger;
    const int sub = ledger.add_subscriber(MessageLedger::Kind::plain);
    for (int i = 0; i < 3; ++i)
      ledger.next_number(at(1s));
    ledger.received(sub, 0, 0, at(1s));
    ledger.received(sub, 0, 2, at(5s));
    ledger.received(sub, 0, 1, at(6s));
    const auto result = ledger.result(at(6s), true);
    CHECK(result.plain.longest_gap == 4s);
    CHECK(result.plain.gap_subscriber == 1);
    CHECK(result.plain.gap_start == 0s);
    CHECK(probe::ProbeResult::from_json(result.to_json()) == result);
  }

  TEST_CASE("each gap is reported once, by subscriber kind") {
    MessageLedger ledger;
    const int sub = ledger.add_subscriber(MessageLedger::Kind::plain);
    for (int i = 0; i < 2; ++i)
      ledger.next_number(at(1s));
    ledger.received(sub, 0, 0, at(5s));
    CHECK(ledger.take_gaps().plain == 4s);
    ledger.received(sub, 0, 1, at(6s));
    const auto gaps = ledger.take_gaps();
    CHECK(gaps.plain == 1s);
    CHECK(gaps.handover == 0s);
  }
}

TEST_SUITE("probe: probe limits") {
  probe::ProbeResult good() {
    probe::ProbeResult result;
    result.sent = result.confirmed = 100;
    result.handover.longest_gap = 200ms;
    return result;
  }

  std::string output(const probe::ProbeResult& result, bool final = true) {
    return probe::find_probe_violation(result, plan::Probe{}, final).value_or("");
  }

  TEST_CASE("traffic that arrived in time violates no limit") {
    CHECK(output(good()).empty());
  }

  TEST_CASE("a probe without confirmed messages fails for any max_lost") {
    plan::Probe generous;
    generous.max_lost = 1'000'000;
    probe::ProbeResult nothing;
    CHECK(probe::find_probe_violation(nothing, generous, true));
    nothing.sent = 1000;
    CHECK(probe::find_probe_violation(nothing, generous, true));
    // Messages may still arrive.
    CHECK_FALSE(probe::find_probe_violation(nothing, generous, false));
  }

  TEST_CASE("unconfirmed messages count against max_lost in the final result") {
    auto result = good();
    result.confirmed = 97;
    CHECK(output(result, false).empty());
    CHECK(output(result).find("3 of 100 messages were never confirmed") != std::string::npos);
    plan::Probe generous;
    generous.max_lost = 3;
    CHECK_FALSE(probe::find_probe_violation(result, generous, true));
    result.handover.lost = 1;
    CHECK(probe::find_probe_violation(result, generous, true));
  }

  TEST_CASE("a gap is reported with its subscriber and time, except for plain subscribers") {
    auto result = good();
    result.plain.longest_gap = 30s;
    CHECK(output(result).empty());
    result.handover.longest_gap = 700ms;
    result.handover.gap_subscriber = 2;
    result.handover.gap_start = 12s;
    CHECK(output(result, false) ==
          "test subscriber 2 received nothing for 700ms, starting 12s after the first message; "
          "probe.max_gap allows 500ms");
  }
}

TEST_SUITE("probe: confirmed publisher") {
  TEST_CASE("unconfirmed messages are limited to a window") {
    base::Clock* const clock = &base::current_clock();
    support::ServerProcess server({.release = support::Release::real("2.10")});
    const probe::ServerList servers{
        {"nats://127.0.0.1:" + std::to_string(server.port())}, {}, "numbers"};
    MessageLedger ledger;
    probe::ConfirmedPublisher publisher(servers, ledger, *clock);
    REQUIRE(publisher.start());
    server.stop();
    for (int i = 0; i < 30; ++i)
      publisher.send(100);
    CHECK(ledger.result(clock->now(), false).sent == probe::ConfirmedPublisher::kWindow);
    CHECK_FALSE(publisher.all_confirmed());
    server.start();
    support::eventually("all is confirmed", [&] {
      publisher.send(0);
      return publisher.all_confirmed();
    });
    const auto result = ledger.result(clock->now(), true);
    CHECK(result.unconfirmed() == 0);
    CHECK(result.resent <= 2 * result.sent);
  }

  TEST_CASE("a stable connection sends nothing twice") {
    base::Clock* const clock = &base::current_clock();
    support::ServerProcess server({.release = support::Release::real("2.10")});
    const probe::ServerList servers{
        {"nats://127.0.0.1:" + std::to_string(server.port())}, {}, "numbers"};
    MessageLedger ledger;
    probe::ConfirmedPublisher publisher(servers, ledger, *clock);
    REQUIRE(publisher.start());
    for (int i = 0; i < 20; ++i)
      publisher.send(50);
    CHECK(ledger.result(clock->now(), true).confirmed == 1000);
    CHECK(ledger.result(clock->now(), true).resent == 0);
  }
}

TEST_SUITE("probe: traffic probe") {
  TEST_CASE("a missing publish permission is reported, and no traffic is counted") {
    support::ServerProcess server(
        {.release = support::Release::real("2.10"),
         .config =
             "authorization { users = [ { user: app, permissions: { publish: \"orders.>\" } } "
             "] }\n"});
    base::Clock* const clock = &base::current_clock();
    probe::ProbeSettings settings;
    settings.servers = {{"127.0.0.1", server.port()}};
    settings.auth.user = "app";
    const auto probe = probe::TrafficProbe::start(settings, *clock);
    REQUIRE_FALSE(probe);
    MESSAGE(probe.error().what);
  }

  TEST_CASE("a probe that has lost all servers ends unconfirmed in bounded time") {
    support::ServerProcess server({.release = support::Release::real("2.10")});
    base::Clock* const clock = &base::current_clock();
    probe::ProbeSettings settings;
    settings.servers = {{"127.0.0.1", server.port()}};
    settings.rate = 1000;
    settings.subscribers = 1;
    auto probe = probe::TrafficProbe::start(settings, *clock);
    REQUIRE(probe);
    server.kill();
    support::eventually("the window is full", [&] {
      return (*probe)->result().unconfirmed() >=
             static_cast<std::int64_t>(probe::ConfirmedPublisher::kWindow);
    });
    const auto result = (*probe)->finish();
    CAPTURE(result.to_json().dump());
    CHECK(result.unconfirmed() == probe::ConfirmedPublisher::kWindow);
    CHECK(probe::find_probe_violation(result, plan::Probe{}, true));
  }

  TEST_CASE("handover subscribers lose nothing while the servers stop one by one") {
    Cluster cluster;
    auto probe = probe::TrafficProbe::start(cluster.settings(), *cluster.clock);
    REQUIRE(probe);
    const auto flows = [&](std::int64_t messages) {
      const auto goal = (*probe)->result().confirmed + messages;
      support::eventually("traffic flows", [&] { return (*probe)->result().confirmed >= goal; });
    };
    flows(50);
    for (auto* server : {&cluster.a, &cluster.b}) {
      server->stop();
      flows(50);
      server->start();
      support::eventually("the subscribers are on both again", [&] {
        return client_count(*server).count("natsctl probe, handover") == 2;
      });
      flows(200);
    }
    const auto result = (*probe)->finish();
    CAPTURE(result.to_json().dump());
    CHECK(result.confirmed > 500);
    CHECK(result.handover.lost == 0);
    CHECK(result.handover.received >= 2 * result.confirmed);
    CHECK(result.plain.subscribers == 2);
  }

  bool has_each_kind(const support::ServerProcess& server) {
    const auto names = client_count(server);
    for (const auto* kind : {"publisher", "handover"}) {
      if (!names.contains(std::string("natsctl probe, ") + kind)) return false;
    }
    return true;
  }

  TEST_CASE("every server has a probe client of each kind, also after a restart") {
    Cluster cluster;
    auto settings = cluster.settings();
    settings.subscribers = 0;
    auto probe = probe::TrafficProbe::start(settings, *cluster.clock);
    REQUIRE(probe);
    for (auto* server : {&cluster.a, &cluster.b})
      support::eventually("each kind is there", [&] { return has_each_kind(*server); });
    cluster.a.stop();
    support::eventually("b has them all", [&] {
      return client_count(cluster.b).count("natsctl probe, publisher") == 2;
    });
    cluster.a.start();
    support::eventually("each kind is back", [&] { return has_each_kind(cluster.a); });
    const auto result = (*probe)->finish();
    CAPTURE(result.to_json().dump());
    CHECK(result.handover.lost == 0);
    CHECK(result.unconfirmed() == 0);
  }

  TEST_CASE("handover subscribers lose nothing in lame duck mode") {
    Cluster cluster;
    auto probe = probe::TrafficProbe::start(cluster.settings(), *cluster.clock);
    REQUIRE(probe);
    const auto confirmed = [&] { return (*probe)->result().confirmed; };
    support::eventually("traffic flows", [&] { return confirmed() > 50; });
    cluster.a.signal(SIGUSR2);
    cluster.a.wait_for_exit(60s);
    const auto until = confirmed() + 50;
    support::eventually("it flows on", [&] { return confirmed() > until; });
    const auto result = (*probe)->finish();
    CAPTURE(result.to_json().dump());
    CHECK(result.handover.lost == 0);
  }

  TEST_CASE("the probe needs permissions only for its own subjects") {
    support::ServerProcess server(
        {.release = support::Release::real("2.10"),
         .config =
             "authorization { users = [ { user: app, permissions: { publish: [\"_natsctl.>\"], "
             "subscribe: [\"_natsctl.>\"] } } ] }\n"});
    base::Clock* const clock = &base::current_clock();
    probe::ProbeSettings settings;
    settings.servers = {{"127.0.0.1", server.port()}};
    settings.auth.user = "app";
    auto probe = probe::TrafficProbe::start(settings, *clock);
    REQUIRE(probe);
    support::eventually("traffic flows", [&] { return (*probe)->result().confirmed > 10; });
  }

  TEST_CASE("a probe without a reachable server reports an error") {
    base::Clock* const clock = &base::current_clock();
    probe::ProbeSettings settings;
    settings.servers = {{"127.0.0.1", 1}};
    const auto probe = probe::TrafficProbe::start(settings, *clock);
    REQUIRE_FALSE(probe);
    CHECK(probe.error().what.find("nats://127.0.0.1:1") != std::string::npos);
  }
}

TEST_SUITE("probe: simple client") {
  TEST_CASE("a subscriber receives published messages and exits after its count") {
    support::ServerProcess server({.release = support::Release::real("2.10")});
    const net::ClientOptions client{{"nats://127.0.0.1:" + std::to_string(server.port())}, {}};
    std::atomic<bool> ready = false;
    std::string received;
    std::jthread listener([&](const std::stop_token& stop) {
      net::SubscribeOptions hearing;
      hearing.on_message = [&](const net::Message& message) {
        received += message.subject + " " + message.data;
      };
      hearing.on_status = [&](const std::string&) { ready = true; };
      hearing.max_messages = 1;
      CHECK(net::subscribe(client, "greet.>", hearing, stop));
    });
    support::eventually("it listens", [&] { return ready.load(); });
    std::optional<std::string> once = "hello";
    REQUIRE(net::publish(client, "greet.joe", [&] { return std::exchange(once, {}); }, {}));
    listener.join();
    CHECK(received == "greet.joe hello");
    const auto nobody = net::request(client, "nobody.there", "?");
    REQUIRE_FALSE(nobody);
    CHECK(nobody.error().code == base::ErrorCode::not_found);
  }
}
