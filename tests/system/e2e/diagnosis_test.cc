// SPDX-License-Identifier: Apache-2.0

// Shows each diagnosis once on real servers through `natsctl status`, and applies its remedy.
#include "base/text.h"
#include "net/listeners.h"
#include "tests/skip.h"
#include "tests/support/certificates.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/support/operator_setup.h"
#include "tests/support/stalled_store.h"
#include "tests/system/e2e/jetstream_client.h"
#include "tests/system/e2e/testbed.h"
#include "tests/system/faults/small_disk/small_disk.h"

#include <csignal>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

e2e::TestbedOptions diagnosed_cluster(bool jetstream = true) {
  e2e::TestbedOptions options;
  options.members = {"A", "B", "D"};
  options.from = options.to = support::Release::real("2.10");
  options.jetstream = jetstream;
  return options;
}

// Waits until `natsctl status` shows D in this state. Returns its output.
e2e::CommandOutput wait_for_state(const e2e::Testbed& testbed, const std::string& state) {
  e2e::CommandOutput status;
  const auto is_shown = [&] {
    status = testbed.natsctl({"status", testbed.plan()});
    return std::ranges::any_of(base::split(status.text, '\n'), [&](const std::string& line) {
      return line.starts_with("D  ") && line.find("  " + state + " ") != std::string::npos;
    });
  };
  CAPTURE(status.text);
  REQUIRE_NOTHROW(support::eventually("D is " + state, is_shown));
  if (state != "healthy") CHECK(status.exit_code == 3);
  return status;
}

void wait_for_problem(const e2e::Testbed& testbed, const std::string& cause) {
  support::eventually(
      "status says: " + cause,
      [&] { return testbed.natsctl({"status", testbed.plan()}).has(cause); },
      std::chrono::seconds(60));
}

void apply_remedy(const e2e::Testbed& testbed, std::vector<std::string> command) {
  command.insert(command.end(), {"--yes", testbed.plan()});
  const auto result = testbed.natsctl(command);
  REQUIRE_MESSAGE(result.exit_code == 0, result.text);
  wait_for_state(testbed, "healthy");
}

void edit_config(const e2e::Testbed& testbed,
                 const std::string& node,
                 const std::string& from,
                 const std::string& to) {
  testbed.file(node + ".conf", base::replace_all(testbed.config_of(node), from, to));
}

e2e::JetStreamClient client_of_a(const e2e::Testbed& testbed) {
  return e2e::JetStreamClient({fmt::format("nats://127.0.0.1:{}", testbed.client_port("A"))});
}

}  // namespace

TEST_SUITE("diagnosis") {
  TEST_CASE("a standalone server has no meta group, and is not told to add replicas") {
    const e2e::Testbed testbed;
    const support::ServerProcess server(
        {.release = support::Release::real("2.10"),
         .config = fmt::format("jetstream {{ store_dir: '{}' }}", testbed.path("store").string()),
         .monitored = true});
    testbed.natsctl({"request",
                     "--server",
                     fmt::format("127.0.0.1:{}", server.port()),
                     "$JS.API.STREAM.CREATE.CACHE",
                     R"({"name": "CACHE", "storage": "memory"})"});
    const auto url = fmt::format("http://127.0.0.1:{}", server.monitor_port());
    const auto status = testbed.natsctl({"status", url});
    CHECK_MESSAGE(status.has("JetStream: standalone; 1 stream"), status.text);
    const auto check = testbed.natsctl({"check", url});
    CAPTURE(check.text);
    CHECK(support::finds(check.text, "memory-only-data", "$G/CACHE"));
    CHECK_FALSE(check.has("three replicas"));
  }

  TEST_CASE("a frozen server is not responding, and a killed one is down until a restart") {
    const e2e::Testbed testbed(diagnosed_cluster());
    testbed.up();
    auto client = client_of_a(testbed);
    client.make_stream("ORDERS", 3);
    support::eventually("a message is stored", [&] { return client.publish("ORDERS.new"); });
    const auto pid = testbed.pid_of("D");
    ::kill(pid, SIGSTOP);
    const auto frozen = wait_for_state(testbed, "not responding");
    CHECK_MESSAGE(frozen.has("running"), frozen.text);
    CHECK_FALSE(frozen.has("Start D"));

    ::kill(pid, SIGKILL);
    CHECK(wait_for_state(testbed, "down").has("Start D"));
    apply_remedy(testbed, {"restart", "--only", "D"});
    CHECK(client.state("ORDERS")["messages"].integer() > 0);
  }

  TEST_CASE("a server that restores its store is recovering, and is not restarted") {
    const support::StalledStore store;
    const auto options = diagnosed_cluster();
    const e2e::Testbed testbed(options);
    testbed.up();
    ::kill(testbed.pid_of("D"), SIGKILL);
    wait_for_state(testbed, "down");
    edit_config(testbed, "D", testbed.path("jetstream/D"), store.path());
    testbed.manual_start("D", options.from.binary);
    CHECK(wait_for_state(testbed, "recovering").has("D is recovering its store"));

    const auto ids = testbed.server_ids();
    CHECK(testbed.natsctl({"restart", "--yes", testbed.plan()}).exit_code == 3);
    CHECK(testbed.server_ids() == ids);
    // The stalled server ignores other signals.
    const auto log = base::read_or_empty(testbed.manual_log("D"));
    const auto pid = base::parse_int(log.substr(1, log.find(']') - 1));
    REQUIRE(pid);
    ::kill(static_cast<pid_t>(*pid), SIGKILL);
  }

  TEST_CASE("a server with other route credentials is isolated until it restarts without them") {
    const auto options = diagnosed_cluster(false);
    const e2e::Testbed testbed(options);
    testbed.up();
    ::kill(testbed.pid_of("D"), SIGKILL);
    wait_for_state(testbed, "down");
    // D rejects the routes of its peers, and dials them at the wrong address.
    const auto config = base::replace_all(testbed.config_of("D"), "//127.0.0.1", "//127.0.0.2");
    testbed.file(
        "D.conf",
        base::replace_all(config, "routes:", "authorization { user: a, password: b }, routes:"));
    testbed.manual_start("D", options.from.binary);
    CHECK(wait_for_state(testbed, "isolated").has("D cannot reach any other server"));

    testbed.file("D.conf", testbed.config_of("D"));
    apply_remedy(testbed, {"restart", "--only", "D"});
  }

  TEST_CASE("a missing route is restored by the reload that status advises") {
    auto options = diagnosed_cluster(false);
    options.members = {"A", "D"};
    const e2e::Testbed testbed(options);
    testbed.up();
    for (const auto& node : options.members) {
      edit_config(testbed, node, "//127.0.0.1", "//127.0.0.2");
      ::kill(testbed.pid_of(node), SIGHUP);
    }
    wait_for_problem(testbed, "add the routes and reload");

    for (const auto& node : options.members)
      testbed.file(node + ".conf", testbed.config_of(node));
    apply_remedy(testbed, {"reload"});
    CHECK(testbed.natsctl({"status", testbed.plan()}).exit_code == 0);
  }

  TEST_CASE("a missing gateway is reported until its credentials are right") {
    auto options = diagnosed_cluster(false);
    options.clusters = {{"A", "east"}, {"B", "east"}, {"D", "west"}};
    options.users = e2e::two_accounts();
    const e2e::Testbed testbed(options);
    testbed.up();
    const auto restart_d_with = [&](const std::string& settings) {
      const auto pid = net::listener_on({"127.0.0.1", testbed.client_port("D")});
      REQUIRE(pid);
      ::kill(*pid, SIGKILL);
      wait_for_state(testbed, "down");
      edit_config(testbed, "D", "gateway { ", "gateway { " + settings);
      testbed.manual_start("D", options.from.binary);
    };
    restart_d_with("authorization { user: a, password: b }, ");
    wait_for_problem(testbed, "no gateway connection to cluster west. Check");

    restart_d_with("");
    support::eventually("the clusters are healthy",
                        [&] { return testbed.natsctl({"status", testbed.plan()}).exit_code == 0; });
  }

  TEST_CASE("a server whose disk was full has JetStream off, and is restarted first and once") {
    const auto options = diagnosed_cluster();
    const e2e::Testbed testbed(options);
    const auto disk = faults::SmallDisk::mount(testbed.path("jetstream/D"), 160UL * 1024 * 1024);
    if (!disk) return support::skip(disk.error().what);
    testbed.up();
    auto client = client_of_a(testbed);
    client.make_stream("ORDERS", 3);
    REQUIRE((*disk)->fill());
    client.publish_many("ORDERS.new", 3, 20000);
    CHECK(wait_for_state(testbed, "JetStream off").has("D has disabled JetStream"));

    const auto too_early = testbed.natsctl({"restart", "--yes", testbed.plan()});
    CHECK_MESSAGE(too_early.has("disk-full"), too_early.text);

    (*disk)->free_space();
    const auto check = testbed.natsctl({"check", testbed.plan()});
    CHECK_MESSAGE(check.has("Resolve 1 error"), check.text);
    CHECK_FALSE(check.has("remove-peer"));
    apply_remedy(testbed, {"restart"});
    for (const auto& node : options.members)
      CHECK(testbed.starts(node, options.from.version) == 2);
  }

  TEST_CASE("a server above its storage limit is reported until a reload raises the limit") {
    auto options = diagnosed_cluster();
    options.accepted = {"stream-unhealthy:ORDERS"};  // full servers may elect no leader
    SUBCASE("with restarts") {}
    SUBCASE("without restarts") {
      options.from = options.to = support::Release::real("newest");
    }
    const e2e::Testbed testbed(options);
    const auto set_limit = [&](const std::string& limit) {
      for (const auto& node : options.members)
        edit_config(testbed, node, "store_dir:", "max_file_store: " + limit + ", store_dir:");
    };
    set_limit("1KB");
    testbed.up();
    auto client = client_of_a(testbed);
    client.make_stream("ORDERS", 3);
    support::eventually("a message is rejected", [&] { return !client.publish("ORDERS.new"); });
    CHECK(wait_for_state(testbed, "storage full").has("max_file_store"));

    set_limit("100MB");
    apply_remedy(testbed, {"reload"});
  }

  TEST_CASE(
      "a route certificate is named before it expires, and then blocks until it is reloaded") {
    const support::Authority authority;
    const auto certificate = authority.issue("routes", "server");
    auto options = diagnosed_cluster(false);
    options.cluster = authority.tls_block(certificate);
    SUBCASE("without its expiry in /varz") {}
    SUBCASE("with it") {
      options.from = options.to = support::Release::real("2.15");
    }
    const e2e::Testbed testbed(options);
    testbed.up();
    const auto finds = [&](const std::string& command, const std::string& id, int exit_code) {
      const auto result = testbed.natsctl({command, testbed.plan()});
      CHECK_MESSAGE(result.exit_code == exit_code, result.text);
      return support::finds(result.text, id);
    };
    CHECK_FALSE(finds("status", "expires-soon", 0));
    authority.shorten(certificate, std::chrono::hours(2));
    CHECK(finds("status", "expires-soon", 0));
    CHECK(finds("check", "expires-soon", 0));

    authority.shorten(certificate, std::chrono::minutes(2));
    apply_remedy(testbed, {"reload"});
    authority.issue("routes", "server");  // only on disk
    CHECK(finds("status", "credential-expired", 3));
    CHECK(finds("restart", "credential-expired", 3));
    apply_remedy(testbed, {"reload"});
    CHECK_FALSE(finds("status", "expires-soon", 0));
  }

  TEST_CASE("an account JWT is named before it expires") {
    const support::OperatorSetup setup({{"red", "@now+3600@"}, {"blue", "@now+9000000@"}});
    auto options = diagnosed_cluster(false);
    options.users = setup.config;
    const e2e::Testbed testbed(options);
    testbed.up();
    const auto status = testbed.natsctl({"status", testbed.plan()});
    CAPTURE(status.text);
    CHECK(status.exit_code == 0);
    CHECK(status.has("JWT of the account red expires"));
    CHECK_FALSE(status.has("account blue"));
  }

  TEST_CASE("an expired certificate is shown until a reload renews it") {
    const support::Authority authority;
    const auto certificate = authority.issue("server", "D");
    auto options = diagnosed_cluster(false);
    options.users = authority.tls_block(certificate);
    SUBCASE("after INFO") {}
    SUBCASE("with handshake_first") {
      options.users = authority.tls_block(certificate, "handshake_first: true");
    }
    const e2e::Testbed testbed(options);
    testbed.up();
    wait_for_state(testbed, "healthy");
    authority.shorten(certificate, std::chrono::seconds(-1));
    ::kill(testbed.pid_of("D"), SIGHUP);
    CHECK(wait_for_state(testbed, "cert expired").has("Renew the certificate"));

    authority.issue("server", "D");
    apply_remedy(testbed, {"reload"});
  }
}
