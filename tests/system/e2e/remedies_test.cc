// SPDX-License-Identifier: Apache-2.0

// Creates each problem of a whole cluster on real servers, follows the advice of `natsctl status`, and
// expects a healthy cluster with its data. diagnosis_test.cc does the same for single servers.
#include "base/files.h"
#include "base/process.h"
#include "base/text.h"
#include "net/listeners.h"
#include "tests/skip.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/support/meta_group.h"
#include "tests/support/own_network.h"
#include "tests/support/wire.h"
#include "tests/system/e2e/jetstream_client.h"
#include "tests/system/e2e/testbed.h"

#include <csignal>

#include <doctest/doctest.h>
#include <fmt/format.h>

using namespace std::chrono_literals;

namespace {

// Servers that an operator has started by hand, and that natsctl discovers.
class ManualCluster {
 public:
  explicit ManualCluster(std::vector<std::string> names,
                         support::Release release = support::Release::real("2.10"))
      : testbed({.members = names, .from = release, .to = release}),
        names_(std::move(names)),
        release_(std::move(release)) {}

  ManualCluster(const ManualCluster&) = delete;
  ManualCluster& operator=(const ManualCluster&) = delete;

  ~ManualCluster() {
    for (const auto& name : names_)
      signal(name, SIGKILL);
  }

  // Starts servers that have routes only to each other.
  void start_group(const std::vector<std::string>& names, const std::string& more = {}) const {
    configure(names, names, more);
    for (const auto& name : names)
      start(name);
    const auto jsz = [&](const std::string& name) {
      return support::http_get(testbed.monitor_port(name), "/jsz").json();
    };
    const auto restart = [&](const std::string& name) {
      stop(name);
      start(name);
    };
    support::form_meta_group({.names = names, .jsz = jsz, .restart = restart});
  }

  void configure(const std::vector<std::string>& names,
                 const std::vector<std::string>& peers,
                 const std::string& more = {}) const {
    std::string routes;
    for (const auto& name : peers)
      routes += route_to(name);
    for (const auto& name : names) {
      testbed.file(name + ".conf",
                   fmt::format("server_name: {}\nlisten: 127.0.0.1:{}\nhttp: 127.0.0.1:{}\n"
                               "lame_duck_duration: 30s\nlame_duck_grace_period: 1s\n"
                               "jetstream {{ store_dir: '{}' }}\n{}\n"
                               "cluster {{ name: demo, listen: 127.0.0.1:{}, routes: [ {}] }}\n",
                               name,
                               testbed.client_port(name),
                               testbed.monitor_port(name),
                               store_of(name).string(),
                               more,
                               testbed.route_port(name),
                               routes));
    }
  }

  void start(const std::string& name) const {
    testbed.manual_start(name, release_.binary);
    support::eventually(name + " listens", [&] { return pid_of(name).has_value(); });
  }

  void signal(const std::string& name, int number) const {
    if (const auto pid = pid_of(name)) ::kill(*pid, number);
  }

  void stop(const std::string& name) const {
    signal(name, SIGINT);
    support::eventually(name + " stops", [&] { return !pid_of(name) && !testbed.answers(name); });
  }

  void edit(const std::string& name, const std::string& from, const std::string& to) const {
    const auto file = name + ".conf";
    testbed.file(file, base::replace_all(base::read_or_empty(testbed.path(file)), from, to));
  }

  std::string route_to(const std::string& name) const {
    return fmt::format("nats://127.0.0.1:{}, ", testbed.route_port(name));
  }

  std::filesystem::path store_of(const std::string& name) const {
    return testbed.path("store-" + name);
  }

  std::string url() const { return fmt::format("http://127.0.0.1:{}", testbed.monitor_port("A")); }

  e2e::JetStreamClient client(const std::string& name = "A", const std::string& login = {}) const {
    const auto url = fmt::format("nats://{}127.0.0.1:{}", login, testbed.client_port(name));
    return e2e::JetStreamClient({url});
  }

  // Needs kSystemAccount.
  void remove_peer(const std::string& name) const {
    auto system = client("A", "sys:sesame@");
    support::eventually(name + " is removed", [&] {
      return system.api("SERVER.REMOVE", base::Json::object({{"peer", name}}))["success"].boolean();
    });
  }

  // Follows the advice for a server that has left the meta group and has stopped.
  void remove_routes_to(const std::string& gone) const {
    const auto status = wait_for("remove the route");
    CHECK(!status.contains("Start"));
    CHECK(!status.contains("offline"));
    for (const auto& name : names_)
      edit(name, route_to(gone), "");
    natsctl({"reload"});
  }

  // Returns the output of `natsctl status` once it has this text, on one line.
  std::string wait_for(const std::string& text, std::chrono::seconds timeout = 60s) const {
    std::string status;
    CAPTURE(status);
    const auto is_shown = [&] {
      const auto result = testbed.natsctl({"status", url()});
      status = base::replace_all(result.text, "\n", " ");
      return status.contains(text) && (result.exit_code == 0) == text.empty();
    };
    REQUIRE_NOTHROW(support::eventually("status says: " + text, is_shown, timeout));
    return status;
  }

  void wait_until_healthy() const { wait_for(""); }

  void store_orders() const {
    wait_until_healthy();
    auto orders = client();
    orders.make_stream("ORDERS", 3);
    support::eventually("a message is stored", [&] { return orders.publish("ORDERS.new"); });
  }

  void expect_healthy_with_orders() const {
    wait_until_healthy();
    auto orders = client();
    support::eventually("ORDERS has its message",
                        [&] { return orders.state("ORDERS")["messages"].integer() > 0; });
  }

  void natsctl(std::vector<std::string> words) const {
    words.insert(words.end(), {"--yes", url()});
    const auto result = testbed.natsctl(words);
    REQUIRE_MESSAGE(result.exit_code == 0, result.text);
  }

  const e2e::Testbed testbed;  // for its directory, its ports and its natsctl

 private:
  std::optional<pid_t> pid_of(const std::string& name) const {
    return net::listener_on({"127.0.0.1", testbed.client_port(name)});
  }

  std::vector<std::string> names_;
  support::Release release_;
};

const std::vector<std::string> kThreeServers = {"A", "B", "D"};
const std::vector<std::string> kFourServers = {"A", "B", "D", "E"};
constexpr const char* kSystemAccount =
    "accounts { SYS { users: [{ user: sys, password: sesame }] } }\nsystem_account: SYS";

std::string account_with(const std::string& settings) {
  return "no_auth_user: app\naccounts { APP { users: [{ user: app, password: a }], " + settings +
         " } }";
}

void recreate_consumer(e2e::JetStreamClient& client, const std::string& stream) {
  support::eventually("the consumer is deleted", [&] {
    client.api("CONSUMER.DELETE." + stream + ".W");
    return client.api("CONSUMER.INFO." + stream + ".W")["error"]["code"].integer() == 404;
  });
  client.make_consumer(stream, "W");
}

// Call only in support::in_own_network().
bool firewall(const std::string& arguments) {
  const auto result = base::run_command(
      {.argv = {"/bin/sh", "-c", "PATH=$PATH:/usr/sbin iptables -w " + arguments}});
  return result && result->ok();
}

}  // namespace

TEST_SUITE("remedies") {
  TEST_CASE("slow: renamed servers lose the meta quorum, and regain it with their old names") {
    const ManualCluster cluster(kFourServers);
    cluster.start_group(kThreeServers);
    cluster.store_orders();
    const auto rename =
        [&](const std::string& name, const std::string& from, const std::string& to) {
          cluster.stop(name);
          cluster.edit(name, "server_name: " + from, "server_name: " + to);
          cluster.start(name);
        };
    for (const std::string name : {"D", "B"}) {
      rename(name, name, "new-" + name);
      cluster.wait_for(name == "D" ? "(4 peers)" : "(5 peers)");
    }
    rename("A", "A", "new-A");
    CHECK(!cluster.wait_for("restore each old server_name", 90s).contains("Wait"));

    for (const auto& name : kThreeServers)
      rename(name, "new-" + name, name);
    cluster.configure({"E"}, kThreeServers);
    cluster.edit("E", "server_name: E", "server_name: new-D");
    cluster.start("E");
    cluster.wait_for("natsctl repair --remove-peer");
    const auto status = cluster.testbed.natsctl({"status", cluster.url(), "--output", "json"});
    const auto json = base::Json::parse(status.text.substr(status.text.find('{')));
    REQUIRE_MESSAGE(json, status.text);
    std::vector<std::string> gone;
    for (const auto& problem : (*json)["problems"].items())
      gone.push_back(problem["name"].text());
    cluster.natsctl({"repair",
                     "--remove-peer",
                     base::join(gone, ","),
                     "--accept",
                     "only-replica-on-peer:" + base::join(gone, ",only-replica-on-peer:")});
    cluster.expect_healthy_with_orders();
  }

  TEST_CASE("slow: two meta leaders become one when the added servers start with empty stores") {
    ManualCluster cluster({"A", "B", "D", "E", "F", "G"}, support::Release::real("2.9"));
    const std::vector<std::string> added = {"E", "F", "G"};
    cluster.start_group(kThreeServers);
    cluster.start_group(added);
    cluster.store_orders();
    auto other = cluster.client("E");
    support::eventually("the added servers have a leader",
                        [&] { return other.api("INFO").find("streams") != nullptr; });
    for (const auto& name : added) {
      cluster.edit(name, "routes: [ ", "routes: [ " + cluster.route_to("A"));
      cluster.signal(name, SIGHUP);
    }
    if (!cluster.wait_for("(6 peers)").contains("has 2 leaders"))
      return support::skip(
          "the two groups were in different terms, so one leader has stepped down");
    CHECK(support::finds(cluster.testbed.natsctl({"check", cluster.url()}).text,
                         "meta-group-broken"));

    for (const auto& name : added) {
      cluster.stop(name);
      std::filesystem::rename(cluster.store_of(name), cluster.store_of(name).string() + ".old");
    }
    for (const auto& name : added) {
      cluster.start(name);
      support::eventually(name + " is healthy", [&] {
        const auto status = cluster.testbed.natsctl({"status", cluster.url()});
        return std::ranges::any_of(base::split(status.text, '\n'), [&](const std::string& line) {
          return line.starts_with(name + " ") && line.contains(" healthy ");
        });
      });
    }
    cluster.expect_healthy_with_orders();
  }

  TEST_CASE("a consumer that no server runs is not catching up, and can be deleted") {
    const auto releases = support::Release::installed();
    const auto affected = std::ranges::find_if(releases, [](const auto& release) {
      return release.version == "2.12.0" || release.version == "2.12.3" ||
             release.version == "2.14.0";
    });
    if (affected == releases.end())
      return support::skip("no server with the bug of issue 8123 is installed");
    ManualCluster cluster(kThreeServers, *affected);
    cluster.start_group(kThreeServers);
    cluster.store_orders();
    auto client = cluster.client();
    client.make_stream("JOBS", 3, R"({"retention": "workqueue"})");
    client.api("CONSUMER.CREATE.JOBS.W", *base::Json::parse(R"({"stream_name": "JOBS", "config":
        {"durable_name": "W", "ack_policy": "explicit", "deliver_policy": "new"}})"));
    const auto status = cluster.wait_for("No server runs consumer $G/JOBS/W");
    CHECK(!status.contains("catching up"));

    client.api("CONSUMER.DELETE.JOBS.W");
    cluster.expect_healthy_with_orders();
  }

  TEST_CASE("slow: the route to a replaced server is to be removed, and reload accepts that") {
    const ManualCluster cluster(kFourServers);
    cluster.start_group(kFourServers);
    cluster.store_orders();
    cluster.natsctl({"replace", "D", "--with", "E"});
    cluster.remove_routes_to("D");
    cluster.expect_healthy_with_orders();
  }

  TEST_CASE("slow: a server that was removed on purpose is shut down") {
    const ManualCluster cluster(kFourServers);
    cluster.start_group(kFourServers, kSystemAccount);
    cluster.store_orders();
    cluster.remove_peer("E");
    cluster.wait_for("E was removed from the JetStream meta group, or has never joined it");
    cluster.stop("E");
    cluster.remove_routes_to("E");
    cluster.expect_healthy_with_orders();
  }

  TEST_CASE("slow: a server that was removed by mistake joins again after five minutes") {
    const ManualCluster cluster(kFourServers);
    cluster.start_group(kFourServers, kSystemAccount);
    cluster.store_orders();
    cluster.remove_peer("E");
    const auto removed = std::chrono::steady_clock::now();
    cluster.wait_for("restart it five minutes or more after any removal");
    support::eventually(
        "the meta leader has forgotten the removal",
        [&] { return std::chrono::steady_clock::now() - removed > 5min; },
        6min);
    cluster.stop("E");
    cluster.start("E");
    cluster.expect_healthy_with_orders();
    CHECK(cluster.wait_for("").contains("(4 peers)"));
  }

  TEST_CASE("the meta group regains its quorum when the servers that are down are started") {
    const ManualCluster cluster(kThreeServers);
    cluster.start_group(kThreeServers);
    cluster.store_orders();
    cluster.stop("B");
    cluster.stop("D");
    cluster.wait_for("It needs 2 of its 3 peers, so waiting does not help. Start any server");
    cluster.start("B");
    cluster.start("D");
    cluster.expect_healthy_with_orders();
  }

  TEST_CASE("a consumer that is ahead of its stream delivers again once it is created again") {
    const ManualCluster cluster(kThreeServers);
    cluster.start_group(kThreeServers);
    cluster.store_orders();
    auto client = cluster.client();
    client.make_stream("LOGS", 1);
    client.make_consumer("LOGS", "W");
    const auto host = client.leader("LOGS");
    const auto messages = cluster.store_of(host) / "jetstream/$G/streams/LOGS/msgs";
    const auto synced = cluster.testbed.path("synced");
    client.publish_many("LOGS.line", 2, 10);
    cluster.stop(host);
    std::filesystem::copy(messages, synced);
    cluster.start(host);
    cluster.wait_until_healthy();
    support::eventually("a message is stored", [&] { return client.publish("LOGS.line"); });
    client.work("LOGS", "W", 3, 3);
    support::eventually("the acks have arrived", [&] {
      return client.api("CONSUMER.INFO.LOGS.W")["ack_floor"]["stream_seq"].integer() >= 3;
    });
    // A power failure loses the messages that were not synced, but not the state of the consumer.
    cluster.stop(host);
    std::filesystem::remove_all(messages);
    std::filesystem::rename(synced, messages);
    cluster.start(host);
    cluster.wait_for("but its stream ends at 2. It ignores new messages");

    recreate_consumer(client, "LOGS");
    cluster.expect_healthy_with_orders();
    CHECK(client.api("CONSUMER.INFO.LOGS.W")["num_pending"].integer() == 2);
  }

  TEST_CASE("slow: a consumer without a leader delivers again once it is created again") {
    const ManualCluster cluster(kThreeServers);
    cluster.start_group(kThreeServers);
    cluster.store_orders();
    auto client = cluster.client();
    client.make_consumer("ORDERS", "W");
    // Two of the three replicas cannot open their Raft logs any more.
    for (const std::string name : {"B", "D"}) {
      cluster.stop(name);
      const std::filesystem::directory_iterator listed(cluster.store_of(name) /
                                                       "jetstream/$SYS/_js_");
      for (const auto& group : std::vector<std::filesystem::path>(begin(listed), end(listed))) {
        if (!group.filename().string().starts_with("C-")) continue;
        std::filesystem::remove_all(group);
        REQUIRE(base::write_file(group, ""));
      }
      cluster.start(name);
    }
    CHECK(!cluster.wait_for("$G/ORDERS/W has no leader").contains("Wait"));

    recreate_consumer(client, "ORDERS");
    cluster.expect_healthy_with_orders();
    CHECK(client.api("CONSUMER.INFO.ORDERS.W")["num_pending"].integer() > 0);
  }

  TEST_CASE("slow: streams that a reload has stopped run again after the printed restart") {
    const ManualCluster cluster(kThreeServers, support::Release::real("newest"));
    cluster.start_group(kThreeServers, account_with("jetstream: enabled"));
    cluster.store_orders();
    for (const auto& [from, to] : {std::pair("enabled", "disabled"), {"disabled", "enabled"}}) {
      for (const auto& name : kThreeServers) {
        const auto loaded = [&] { return cluster.testbed.varz(name)["config_load_time"].text(); };
        const auto before = loaded();
        cluster.edit(name, from, to);
        cluster.signal(name, SIGHUP);
        support::eventually(name + " has reloaded", [&] { return loaded() != before; });
      }
    }
    cluster.wait_for("natsctl restart --accept stream-unhealthy:APP/ORDERS http");
    cluster.natsctl({"restart", "--accept", "stream-unhealthy:APP/ORDERS"});
    cluster.expect_healthy_with_orders();
  }

  TEST_CASE("a route that carries nothing is reported until the firewall lets it through") {
    support::in_own_network([] {
      if (!firewall("-L")) return support::skip("iptables is not available");
      const ManualCluster cluster(kThreeServers);
      cluster.start_group(kThreeServers);
      cluster.store_orders();
      for (const auto& name : kThreeServers)
        REQUIRE(firewall(
            fmt::format("-A INPUT -p tcp -j DROP --dport {}", cluster.testbed.route_port(name))));
      cluster.wait_for("although the route is open");
      REQUIRE(firewall("-F INPUT"));
      cluster.expect_healthy_with_orders();
    });
  }

  TEST_CASE("an incomplete route pool is filled when one of its servers restarts") {
    support::in_own_network([] {
      if (!firewall("-L")) return support::skip("iptables is not available");
      const ManualCluster cluster(kThreeServers);
      cluster.start_group({"A", "B"});
      cluster.wait_until_healthy();
      // B discovers D through A, and dials such a route only once. Two of four connections succeed.
      const auto to_d =
          fmt::format("-A INPUT -p tcp --syn --dport {} ", cluster.testbed.route_port("D"));
      REQUIRE(firewall(to_d + "-m limit --limit 1/day --limit-burst 2 -j ACCEPT"));
      REQUIRE(firewall(to_d + "-j REJECT --reject-with tcp-reset"));
      cluster.configure({"D"}, {"A"});
      cluster.start("D");
      cluster.wait_for("of 3 route connections");
      REQUIRE(firewall("-F INPUT"));
      cluster.wait_for("restart one of the two servers");

      cluster.stop("D");
      cluster.start("D");
      cluster.store_orders();
      cluster.expect_healthy_with_orders();
    });
  }

  TEST_CASE("a full account accepts messages again once its limit is raised") {
    const ManualCluster cluster(kThreeServers);
    cluster.start_group(kThreeServers, account_with("jetstream { max_file: 3MB }"));
    cluster.store_orders();
    auto client = cluster.client();
    client.publish_many("ORDERS.new", 50, 18'000);
    support::eventually("the account is full", [&] {
      for (int i = 0; i < 500; ++i) {
        if (!client.publish("ORDERS.new")) return true;
      }
      return false;
    });
    cluster.wait_for("Raise the limit");

    for (const auto& name : kThreeServers)
      cluster.edit(name, "max_file: 3MB", "max_file: 30MB");
    cluster.natsctl({"reload"});
    cluster.expect_healthy_with_orders();
    CHECK(cluster.client().publish("ORDERS.new"));
  }

  TEST_CASE("servers are unobserved, and not at fault, until natsctl's login works again") {
    e2e::TestbedOptions options{.users = e2e::two_accounts(), .monitored = false};
    options.from = options.to = support::Release::real("2.10");
    const support::TempDir dir;
    options.plan = fmt::format("system_auth: {{ user: sys, password_file: {} }}\n",
                               std::string(dir.file("password", "sesame")));
    const e2e::Testbed testbed(options);
    testbed.up();
    dir.file("password", "expired");
    const auto blind = testbed.natsctl({"status", testbed.plan()});
    CHECK(blind.exit_code == 3);
    CHECK_MESSAGE(blind.has("A, B cannot be observed"), blind.text);
    CHECK_FALSE(blind.has("not responding"));

    dir.file("password", "sesame");
    CHECK(testbed.natsctl({"status", testbed.plan()}).exit_code == 0);
  }
}
