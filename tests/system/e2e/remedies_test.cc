// SPDX-License-Identifier: Apache-2.0

// Creates problems of a whole cluster on real servers, follows the advice of `natsctl status`, and
// expects a healthy cluster with its data. diagnosis_test.cc does the same for single servers.
#include "base/process.h"
#include "base/text.h"
#include "net/listeners.h"
#include "tests/skip.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/support/own_network.h"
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
    std::string routes;
    for (const auto& name : names)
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
      start(name);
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

  e2e::JetStreamClient client(const std::string& name = "A") const {
    const auto url = fmt::format("nats://127.0.0.1:{}", testbed.client_port(name));
    return e2e::JetStreamClient({url});
  }

  // Returns the output of `natsctl status` once it has this text, on one line.
  std::string wait_for(const std::string& text, std::chrono::seconds timeout = 60s) const {
    std::string status;
    CAPTURE(status);
    const auto is_shown = [&] {
      const auto result = testbed.natsctl({"status", url()});
      status = base::replace_all(result.text, "\n", " ");
      return status.find(text) != std::string::npos && (result.exit_code == 0) == text.empty();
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

  const e2e::Testbed testbed;  // for its directory, its ports and its natsctl

 private:
  std::optional<pid_t> pid_of(const std::string& name) const {
    return net::listener_on({"127.0.0.1", testbed.client_port(name)});
  }

  std::vector<std::string> names_;
  support::Release release_;
};

const std::vector<std::string> kThreeServers = {"A", "B", "D"};

}  // namespace

TEST_SUITE("remedies") {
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
    if (cluster.wait_for("(6 peers)").find("has 2 leaders") == std::string::npos)
      return support::skip(
          "the two groups were in different terms, so one leader has stepped down");
    CHECK(support::finds(cluster.testbed.natsctl({"check", cluster.url()}).text,
                         "meta-group-broken"));

    for (const auto& name : added) {
      cluster.stop(name);
      std::filesystem::rename(cluster.store_of(name), cluster.store_of(name).string() + ".old");
    }
    for (const auto& name : added)
      cluster.start(name);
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
    CHECK(status.find("catching up") == std::string::npos);

    client.api("CONSUMER.DELETE.JOBS.W");
    cluster.expect_healthy_with_orders();
  }

  TEST_CASE("a route that carries nothing is reported until the firewall lets it through") {
    support::in_own_network([] {
      const auto firewall = [](const std::string& arguments) {
        const auto result = base::run_command(
            {.argv = {"/bin/sh", "-c", "PATH=$PATH:/usr/sbin iptables -w " + arguments}});
        return result && result->ok();
      };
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
