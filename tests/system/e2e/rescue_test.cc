// SPDX-License-Identifier: Apache-2.0

// `natsctl repair --remove-peer` for servers that are gone, with and without a meta quorum.
#include "base/text.h"
#include "run/exit_code.h"
#include "tests/support/eventually.h"
#include "tests/system/e2e/jetstream_client.h"
#include "tests/system/e2e/kills.h"

#include <csignal>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

constexpr int kOrders = 30;

e2e::TestbedOptions rescue_options(const std::string& series, std::vector<std::string> members) {
  auto options = e2e::quick();
  options.members = std::move(members);
  options.from = options.to = support::Release::real(series);
  options.jetstream = true;
  options.gate_timeout = "60s";
  options.users = e2e::two_accounts("jetstream: enabled, ");
  return options;
}

// A cluster with a replicated stream, whose consumer has acked ten messages.
struct LossyCluster {
  LossyCluster(const std::string& series, const std::vector<std::string>& members)
      : testbed(rescue_options(series, members)) {
    testbed.up();
    client.emplace(std::vector{fmt::format("nats://127.0.0.1:{}", testbed.client_port("A"))});
    client->make_stream("ORDERS", 3);
    REQUIRE(client->publish_many("ORDERS.new", kOrders, 100) == kOrders);
    client->make_consumer("ORDERS", "WORKER");
    client->work("ORDERS", "WORKER", 10, 10);
  }

  base::Json meta_group() const { return testbed.varz("A")["jetstream"]["meta"]; }

  void wait_for_lost_quorum() const {
    support::eventually(
        "no meta leader is left",
        [&] { return meta_group()["leader"].text().empty(); },
        std::chrono::minutes(1));
  }

  // Names the cluster by a survivor alone.
  e2e::CommandOutput remove(const std::string& peers, const std::string& accepted = "") const {
    std::vector<std::string> words = {"repair",
                                      "--yes",
                                      fmt::format("http://127.0.0.1:{}", testbed.monitor_port("A")),
                                      "--remove-peer",
                                      peers};
    if (!accepted.empty()) words.insert(words.end(), {"--accept", accepted});
    return testbed.natsctl(words);
  }

  void check_serves_orders() {
    CHECK(client->state("ORDERS")["messages"].integer() == kOrders);
    CHECK(client->api("CONSUMER.INFO.ORDERS.WORKER")["ack_floor"]["stream_seq"].integer() == 10);
    CHECK(client->publish("ORDERS.new"));
    client->make_stream("LATER", 1);
  }

  e2e::Testbed testbed;
  std::optional<e2e::JetStreamClient> client;
};

// A stopped process keeps its connections open, as a host does that has lost its power.
class FrozenServer {
 public:
  explicit FrozenServer(pid_t pid) : pid_(pid) { ::kill(pid_, SIGSTOP); }

  FrozenServer(const FrozenServer&) = delete;
  FrozenServer& operator=(const FrozenServer&) = delete;

  ~FrozenServer() { ::kill(pid_, SIGKILL); }

 private:
  pid_t pid_;
};

}  // namespace

TEST_SUITE("repair: lost peers") {
  TEST_CASE("slow: a meta group that has lost its quorum is rescued, once the risk is accepted") {
    LossyCluster cluster("2.15", {"A", "B", "D"});
    e2e::kill_server(cluster.testbed, "B");
    const FrozenServer frozen(cluster.testbed.pid_of("D"));
    cluster.wait_for_lost_quorum();

    const auto partial = cluster.remove("D", "meta-rescue,only-replica-on-peer,stream-unhealthy");
    CHECK_MESSAGE(partial.has("--remove-peer B,D"), partial.text);
    const auto refused = cluster.remove("B,D", "only-replica-on-peer,stream-unhealthy");
    CHECK_MESSAGE(refused.has("risk  meta-rescue"), refused.text);
    CHECK(refused.exit_code == run::kRefused);
    CHECK(cluster.meta_group()["quorum_needed"].integer() == 2);

    CHECK_MESSAGE(refused.has("risk  peer-may-be-frozen"), refused.text);
    const auto rescued = cluster.remove(
        "B,D", "meta-rescue,only-replica-on-peer,stream-unhealthy,peer-may-be-frozen");
    REQUIRE_MESSAGE(rescued.exit_code == 0, rescued.text);
    CHECK(cluster.meta_group()["leader"].text() == "A");
    CHECK_FALSE(cluster.meta_group()["rescue"].boolean());
    cluster.check_serves_orders();
  }

  TEST_CASE("slow: a rescue begins at once, and tells lost streams from those without a leader") {
    LossyCluster cluster("2.15", {"A", "B", "D"});
    auto& testbed = cluster.testbed;
    // A stream goes to the server with the most room, so the two are on different ones.
    for (const auto* name : {"FIRST", "SECOND"})
      cluster.client->make_stream(name, 1, R"({"max_bytes": 1000000000})");
    const bool is_first_on_a = cluster.client->api("STREAM.INFO.FIRST")["cluster"]["leader"] == "A";
    const std::string lost = is_first_on_a ? "SECOND" : "FIRST";
    REQUIRE(cluster.client->publish(lost + ".new"));
    const auto url = fmt::format("http://127.0.0.1:{}", testbed.monitor_port("A"));
    REQUIRE(testbed.natsctl({"backup", url, "--dir", testbed.path("backups")}).exit_code == 0);
    support::eventually("A leads the meta group", [&] {
      if (cluster.meta_group()["leader"].text() == "A") return true;
      testbed.natsctl({"request",
                       "-s",
                       fmt::format("sys:sesame@127.0.0.1:{}", testbed.client_port("A")),
                       "$JS.API.META.LEADER.STEPDOWN",
                       ""});
      return false;
    });

    e2e::kill_server(testbed, "B");
    e2e::kill_server(testbed, "D");
    const auto rescued = cluster.remove("B,D", "meta-rescue,only-replica-on-peer,stream-unhealthy");
    CAPTURE(rescued.text);
    REQUIRE(rescued.exit_code == 0);
    CHECK(rescued.has("the meta quorum is lowered"));
    const auto command = rescued.text.substr(rescued.text.rfind("--streams="));
    CHECK(command.contains("APP/" + lost));
    CHECK_FALSE(command.substr(0, command.find(' ')).contains("ORDERS"));
    CHECK_FALSE(rescued.has("ORDERS was recreated"));
  }

  TEST_CASE("slow: a peer that runs, but is cut off, prevents the rescue") {
    LossyCluster cluster("2.15", {"A", "B", "D"});
    auto& testbed = cluster.testbed;
    e2e::kill_server(testbed, "B");
    e2e::kill_server(testbed, "D");
    testbed.file("D.conf",
                 base::replace_all(testbed.config_of("D"), "{ name: demo", "{ name: other"));
    testbed.manual_start("D", support::Release::real("2.15").binary);
    support::eventually("D runs", [&] { return testbed.answers("D"); });
    cluster.wait_for_lost_quorum();

    const auto refused = cluster.remove("B,D", "meta-rescue,only-replica-on-peer,stream-unhealthy");
    CHECK_MESSAGE(refused.has("is cut off from the others"), refused.text);
    CHECK(refused.exit_code == run::kRefused);
    CHECK(cluster.meta_group()["quorum_needed"].integer() == 2);
  }

  TEST_CASE("slow: a server without the rescue API is told what else helps") {
    LossyCluster cluster("2.10", {"A", "B", "D"});
    e2e::kill_server(cluster.testbed, "B");
    e2e::kill_server(cluster.testbed, "D");
    cluster.wait_for_lost_quorum();
    const auto refused = cluster.remove("B,D");
    CHECK_MESSAGE(refused.has("and empty stores"), refused.text);
    CHECK(refused.exit_code == run::kRefused);
  }

  TEST_CASE("slow: a dead peer is removed before its routes have timed out") {
    LossyCluster cluster("2.15", {"A", "B", "D", "E"});
    const std::string gone = cluster.meta_group()["leader"].text() == "E" ? "D" : "E";
    const FrozenServer frozen(cluster.testbed.pid_of(gone));
    const auto removed = cluster.remove(gone, "only-replica-on-peer,stream-unhealthy");
    REQUIRE_MESSAGE(removed.exit_code == 0, removed.text);
    CHECK_FALSE(removed.has("meta-rescue"));
    CHECK(cluster.meta_group()["cluster_size"].integer() == 3);
    cluster.check_serves_orders();
  }
}
