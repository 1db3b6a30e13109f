// SPDX-License-Identifier: Apache-2.0
#include "base/proc.h"
#include "base/text.h"
#include "net/nats_connection.h"
#include "tests/skip.h"
#include "tests/support/certificates.h"
#include "tests/support/ended_with.h"
#include "tests/support/eventually.h"
#include "tests/system/e2e/js_clients.h"
#include "tests/system/e2e/kills.h"
#include "tests/system/e2e/testbed.h"

#include <algorithm>
#include <atomic>
#include <cctype>
#include <csignal>
#include <set>

#include <doctest/doctest.h>

using e2e::Testbed;
using e2e::TestbedOptions;
using support::Release;

namespace {

// An application: a plain libnats client that receives its own messages.
class Application {
 public:
  explicit Application(const std::string& urls, const plan::Auth& auth = {}) {
    net::ConnectSettings settings;
    for (std::size_t at = 0; at < urls.size();) {
      const auto end = std::min(urls.find(',', at), urls.size());
      settings.servers.push_back(urls.substr(at, end - at));
      at = end + 1;
    }
    settings.name = "application";
    settings.auth = auth;
    settings.events.closed = [this] { closed_ = true; };
    auto opened = net::NatsConnection::open(settings);
    REQUIRE_MESSAGE(opened, (opened ? "" : opened.error().what));
    connection_ = *std::move(opened);
    REQUIRE(connection_->subscribe("orders.>", "", [this](const net::Message&) { ++received_; }));
  }

  ~Application() { connection_->close(); }

  Application(const Application&) = delete;
  Application& operator=(const Application&) = delete;

  bool closed() const { return closed_; }

  // Returns whether a published message is received.
  bool works() {
    const int before = received_;
    support::eventually("the application receives its own message", [&] {
      static_cast<void>(connection_->publish("orders.1", "hello"));
      static_cast<void>(connection_->flush(std::chrono::seconds(1)));
      return received_ > before;
    });
    return true;
  }

 private:
  std::atomic<bool> closed_ = false;
  std::atomic<int> received_ = 0;
  std::unique_ptr<net::NatsConnection> connection_;
};

// Sets the temporary directory of child processes.
class ScopedTmpDir {
 public:
  explicit ScopedTmpDir(const Testbed& testbed) : dir_(testbed.path("tmp")) {
    std::filesystem::create_directories(dir_);
    ::setenv("TMPDIR", dir_.c_str(), 1);
  }

  ~ScopedTmpDir() { ::unsetenv("TMPDIR"); }

  ScopedTmpDir(const ScopedTmpDir&) = delete;
  ScopedTmpDir& operator=(const ScopedTmpDir&) = delete;

  bool is_empty() const { return std::filesystem::is_empty(dir_); }

 private:
  std::filesystem::path dir_;
};

constexpr const char* kTraffic = "probe: { rate: 50, subscribers: 2, max_gap: 30s }\n";

void check_upgraded(const Testbed& testbed, const TestbedOptions& options) {
  e2e::check_each_upgraded(testbed, options);
  CHECK_FALSE(std::filesystem::exists(testbed.path("state/C")));
}

std::string ledger(const Testbed& testbed) {
  return testbed.natsctl({"report"}).text;
}

}  // namespace

TEST_SUITE_BEGIN("e2e: upgrade");

TEST_CASE("the tutorial: two brokers with routes to each other are upgraded without message loss") {
  TestbedOptions options;
  options.plan = kTraffic;
  Testbed testbed(options);
  testbed.up();
  Application application(testbed.urls());
  const auto result = testbed.natsctl({"upgrade", "--yes", testbed.plan()});
  CAPTURE(result.text);
  CHECK(result.exit_code == 0);
  check_upgraded(testbed, options);
  CHECK(application.works());
  CHECK_FALSE(application.closed());
  const auto report = ledger(testbed);
  CHECK(report.find("handover subscribers lost 0") != std::string::npos);
  CHECK(report.find(" 0 messages confirmed") == std::string::npos);
}

TEST_CASE("slow: the tutorial works if A is the seed server and the mesh forms by gossip") {
  TestbedOptions options;
  options.routes = TestbedOptions::Routes::seed;
  Testbed testbed(options);
  testbed.up();
  const auto result = testbed.natsctl({"upgrade", "--yes", testbed.plan()});
  CAPTURE(result.text);
  CHECK(result.exit_code == 0);
  check_upgraded(testbed, options);
}

TEST_CASE(
    "three real servers, 2.9 to 2.10, while C and JavaScript clients stay and exchange messages") {
  if (!e2e::has_node_js()) return support::skip("Node.js is not installed");
  TestbedOptions options;
  options.members = {"A", "B", "D"};
  options.from = Release::real("2.9");
  options.to = Release::real("2.10");
  options.users =
      "authorization { users = [\n"
      "  { user: app, password: secret, permissions: { publish: \"orders.>\", subscribe: "
      "\"orders.>\" } }\n"
      "  { user: js, password: secret }\n"
      "  { user: probe, password: secret }\n] }";
  options.plan = std::string(kTraffic) + "auth: { user: probe, password_file: password }\n";
  Testbed testbed(options);
  plan::Auth auth;
  auth.user = "app";
  auth.password.file = testbed.file("password", "secret\n");
  testbed.up();
  Application application(testbed.urls(), auth);
  constexpr int kClients = 6;
  e2e::JsClients js(testbed.urls(), kClients, "js", "secret");
  const auto result = testbed.natsctl({"upgrade", "--yes", testbed.plan()});
  CAPTURE(result.text);
  CHECK(result.exit_code == 0);
  check_upgraded(testbed, options);
  CHECK(application.works());
  CHECK_FALSE(application.closed());
  CHECK(js.count("closed") == 0);
  const auto total = js.finish();
  CHECK(total["answered"].integer() > total["sent"].integer() / 2);
  CHECK(total["received"].items().size() == kClients);
  for (std::size_t client = 1; client < total["received"].items().size(); ++client)
    CHECK(total["received"].items()[client].integer() > 0);
  const auto report = ledger(testbed);
  CHECK(report.find("handover subscribers lost 0") != std::string::npos);
  CHECK(report.find(" 0 messages confirmed") == std::string::npos);
}

TEST_CASE("slow: a bundled broker is the temporary server of a cluster of real servers") {
  TestbedOptions options;
  options.from = Release::real("2.9");
  options.to = Release::real("2.10");
  options.temp_binary = Release::broker().binary;
  options.plan = kTraffic;
  Testbed testbed(options);
  testbed.up();
  const auto result = testbed.natsctl({"upgrade", "--yes", testbed.plan()});
  CAPTURE(result.text);
  CHECK(result.exit_code == 0);
  check_upgraded(testbed, options);
}

TEST_CASE("a rehearsal runs the same steps in a sandbox with TLS routes, reports and cleans up") {
  const support::Authority authority;
  TestbedOptions options;
  options.cluster = authority.tls_block(authority.issue("server", "route"));
  Testbed testbed(options);
  testbed.up();
  const auto ids = testbed.server_ids();
  const ScopedTmpDir temporary(testbed);
  const auto junit = testbed.path("rehearsal.xml");
  const auto result = testbed.natsctl({"rehearse", testbed.plan(), "--junit", junit});
  CAPTURE(result.text);
  CHECK(result.exit_code == 0);
  CHECK(result.has("handover subscribers lost 0"));
  CHECK(std::filesystem::exists(junit));
  CHECK(testbed.server_ids() == ids);
  CHECK(temporary.is_empty());
}

TEST_CASE("an interrupted rehearsal cleans up") {
  Testbed testbed;
  testbed.up();
  const ScopedTmpDir temporary(testbed);
  auto running = testbed.start_natsctl({"rehearse", testbed.plan()});
  support::eventually("the rehearsal is under way", [&] { return !temporary.is_empty(); });
  running->signal(SIGINT);
  const auto result = running->wait();
  CAPTURE(result.text);
  CHECK(support::ended_with(result, run::Reason::interrupted));
  CHECK(temporary.is_empty());
}

TEST_CASE("a plan that check rejects is rejected before a rehearsal starts anything") {
  Testbed testbed;
  testbed.up();
  const ScopedTmpDir temporary(testbed);
  testbed.change_plan("cluster: demo", "cluster: other");
  const auto checked = testbed.natsctl({"check", testbed.plan()});
  const auto rehearsed = testbed.natsctl({"rehearse", testbed.plan()});
  CAPTURE(rehearsed.text);
  CHECK(rehearsed.exit_code == 3);
  CHECK(rehearsed.exit_code == checked.exit_code);
  CHECK(rehearsed.has("cluster name is 'demo', expected 'other'"));
  CHECK(temporary.is_empty());
}

TEST_SUITE_END();
