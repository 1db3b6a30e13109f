// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"
#include "tests/support/ended_with.h"
#include "tests/support/eventually.h"
#include "tests/support/ports.h"
#include "tests/system/e2e/jetstream_client.h"
#include "tests/system/e2e/testbed.h"

#include <algorithm>
#include <array>
#include <thread>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

using support::Release;

// It is a downgrade, since a later release would report that it has read another config.
e2e::TestbedOptions three_real_servers(bool jetstream) {
  e2e::TestbedOptions options;
  options.members = {"A", "B", "D"};
  options.from = Release::real("newest");
  options.to = Release::real("2.10");
  options.jetstream = jetstream;
  options.gate_timeout = "2m";
  return options;
}

// Gives the plan a release that misreads its config: as if `sed` had edited it with this script.
void plan_faulty_release(const e2e::Testbed& testbed, const Release& real, const std::string& sed) {
  const auto script = testbed.file("fault.sed", sed);
  const auto faulty = e2e::fake_server_binary(
      testbed,
      real.version,
      fmt::format(
          R"(sed -f {} "$2" >"$2.faulty"; exec {} -c "$2.faulty")", script, real.binary.string()));
  testbed.change_plan(real.binary.string(), faulty);
  testbed.change_plan("use: always", "use: never");
  testbed.change_plan("policy: {", "policy: { playbook: downgrade,");
}

void check_all_run(const e2e::Testbed& testbed, const e2e::TestbedOptions& options) {
  for (const auto& node : options.members)
    CHECK(testbed.version(node) == options.from.version);
}

}  // namespace

TEST_SUITE("e2e: impact") {
  TEST_CASE("slow: a first server that cannot rejoin a stream returns to the old release") {
    const auto options = three_real_servers(true);
    const e2e::Testbed testbed(options);
    testbed.up();
    e2e::JetStreamClient client(base::split(testbed.urls(), ','));
    client.make_stream("ORDERS", 3);
    client.publish_many("ORDERS.1", 10, 20);
    const auto group = client.api("STREAM.INFO.ORDERS")["cluster"]["raft_group"].text();
    plan_faulty_release(
        testbed,
        options.to,
        fmt::format("s/^cluster *{{/&permissions {{ import {{ deny: ['$NRG.*.{0}'] }}, "
                    "export {{ deny: ['$NRG.*.{0}'] }} }}, /\n",
                    group));
    const auto result =
        testbed.natsctl({"upgrade", "--yes", "--accept", "series-skipped", testbed.plan()});
    CAPTURE(result.text);
    CHECK(support::ended_with(result, run::Reason::failed_and_rolled_back));
    CHECK(result.has("cannot rejoin stream $G/ORDERS"));
    check_all_run(testbed, options);
    support::eventually("all replicas are current", [&] {
      const auto peers = client.api("STREAM.INFO.ORDERS")["cluster"]["replicas"].items();
      return std::ranges::count_if(peers, [](auto& one) { return one["current"].boolean(); }) == 2;
    });
  }

  TEST_CASE(
      "a rejected leaf node with no fallback server pauses the run, and a rollback restores it") {
    auto options = three_real_servers(false);
    options.members = {"A", "B"};
    const e2e::Testbed testbed(options);
    const auto port = support::free_port();
    testbed.file(
        "A.conf",
        testbed.config_of("A") + fmt::format("leafnodes {{ listen: 127.0.0.1:{}, authorization {{ "
                                             "user: edge, password: right }} }}\n",
                                             port));
    testbed.up();
    const support::ServerProcess leaf(
        {.release = options.from,
         .name = "edge",
         .config = fmt::format(
             "leafnodes {{ remotes: [{{ url: 'nats://edge:right@127.0.0.1:{}' }}] }}\n", port)});
    const auto has_leaf = [&] { return testbed.varz("A")["leafnodes"].integer() == 1; };
    support::eventually("the leaf node connects", has_leaf);
    // A has fewer clients, and so comes first.
    net::ConnectSettings to_b;
    to_b.servers = {fmt::format("nats://127.0.0.1:{}", testbed.client_port("B"))};
    const auto clients =
        std::array{net::NatsConnection::open(to_b), net::NatsConnection::open(to_b)};
    plan_faulty_release(testbed, options.to, "s/password: right/password: wrong/\n");
    const auto result = testbed.natsctl({"upgrade", "--yes", testbed.plan()});
    CAPTURE(result.text);
    CHECK(support::ended_with(result, run::Reason::step_failed));
    CHECK(result.has("canary-inconclusive"));
    CHECK(support::ended_with(testbed.natsctl({"rollback", "--yes"}), run::Reason::rolled_back));
    check_all_run(testbed, options);
    support::eventually("the leaf node is back", has_leaf);
  }

  // Since 2.12, the JetStream API rejects a request with an unknown field.
  TEST_CASE("the canary finds rejected API requests, and check finds direct gets") {
    auto options = three_real_servers(true);
    std::swap(options.from, options.to);
    const e2e::Testbed testbed(options);
    testbed.up();
    testbed.accept({"series-skipped", "no-rollback"});
    net::ConnectSettings settings;
    settings.servers = base::split(testbed.urls(), ',');
    settings.name = "console";
    const auto console = net::NatsConnection::open(settings);
    REQUIRE(console);
    const auto request = [&](const std::string& subject, const std::string& payload) {
      return static_cast<bool>(
          (*console)->request("$JS.API." + subject, payload, std::chrono::seconds(1)));
    };
    e2e::JetStreamClient client(settings.servers);
    client.make_stream("ORDERS", 3);
    client.make_stream("KV", 1, R"({"allow_direct":true})");
    REQUIRE(client.publish("KV.key"));
    const auto offers_stale_reads = [&] {
      return testbed.natsctl({"check", testbed.plan(), "--keep-online=KV"})
          .has("--accept stale-reads");
    };
    CHECK_FALSE(offers_stale_reads());
    support::eventually("a direct get", [&] { return request("DIRECT.GET.KV.KV.key", ""); });
    CHECK(offers_stale_reads());
    client.api("STREAM.DELETE.KV");

    const std::jthread application([&](const std::stop_token& stop) {
      while (!stop.stop_requested()) {
        request("STREAM.INFO.ORDERS", R"({"total":0})");
        std::this_thread::sleep_for(std::chrono::milliseconds(100));  // its rate
      }
    });
    const auto result = testbed.natsctl({"upgrade", "--yes", testbed.plan()});
    CHECK_MESSAGE((result.exit_code != 0 && result.has("requests-rejected:$G/console") &&
                   result.has("error 10025")),
                  result.text);
  }

  // Source: nats-server issue 7760.
  TEST_CASE(
      "slow: a consumer that stalls after a leader change is reported, and leadership moves back") {
    auto options = three_real_servers(true);
    options.from = options.to;
    const e2e::Testbed testbed(options);
    testbed.up();
    const auto urls = base::split(testbed.urls(), ',');
    e2e::JetStreamClient client(urls);
    client.make_stream("EV", 3, R"({"retention":"interest"})");
    client.make_consumer("EV", "W", R"({"filter_subjects":["EV.a","EV.b"]})");
    client.make_consumer("EV", "W", R"({"filter_subjects":["EV.a","EV.b","EV.c"]})");
    const auto leader = client.api("CONSUMER.INFO.EV.W")["cluster"]["leader"].text();
    net::ConnectSettings settings;
    settings.servers = urls;
    settings.reconnect = net::ConnectSettings::Reconnect::forever;
    const auto opened = net::NatsConnection::open(settings);
    REQUIRE(opened);
    auto& connection = **opened;
    REQUIRE(connection.subscribe("jobs", "", [&](const net::Message& job) {
      if (!job.reply.empty()) static_cast<void>(connection.publish(job.reply, "+ACK"));
    }));
    const std::jthread application([&](const std::stop_token& stop) {
      while (!stop.stop_requested()) {
        static_cast<void>(connection.publish("EV.a", "x"));
        static_cast<void>(connection.publish(
            "$JS.API.CONSUMER.MSG.NEXT.EV.W", R"({"batch":50,"expires":2000000000})", "jobs"));
        std::this_thread::sleep_for(std::chrono::milliseconds(100));  // its rate
      }
    });
    // natsctl sees it flow at the first gate, and the run lasts long enough for a stall.
    testbed.change_plan("stable_for: 500ms", "stable_for: 20s");
    const auto result = testbed.natsctl(
        {"restart", "--yes", "--only", leader, "--accept", "edited-filter", testbed.plan()});
    CAPTURE(result.text);
    CHECK(result.has("consumer $G/EV/W has not delivered any messages"));
    CHECK(result.has("leader-returned"));
    CHECK(result.has("messages-skipped"));
    CHECK_FALSE(result.has("is complete"));
  }
}
