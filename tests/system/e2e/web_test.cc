// SPDX-License-Identifier: Apache-2.0

// The page and the report in headless Chromium. js/page.mjs has what a person does and sees.
#include "base/files.h"
#include "base/process.h"
#include "base/text.h"
#include "tests/skip.h"
#include "tests/support/ended_with.h"
#include "tests/support/environment.h"
#include "tests/support/eventually.h"
#include "tests/support/ports.h"
#include "tests/support/wire.h"
#include "tests/system/e2e/jetstream_client.h"
#include "tests/system/e2e/js_clients.h"
#include "tests/system/e2e/testbed.h"
#include "tests/unit/web/long_run.h"
#include "web/document.h"

#include <csignal>
#include <filesystem>
#include <future>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

constexpr const char* kWebToken = "token-of-the-browser-test";
constexpr const char* kNoBrowser = "Chromium, Node.js or npm is not installed";

bool has_browser() {
  return e2e::has_node_js() && std::filesystem::exists("/usr/bin/chromium");
}

void browse(std::vector<std::string> arguments) {
  arguments.insert(arguments.begin(), {"node", e2e::js_directory() / "page.mjs"});
  const auto result = base::run_command({.argv = arguments, .timeout = std::chrono::seconds(200)});
  REQUIRE_MESSAGE(result, result.error().what);
  REQUIRE_MESSAGE(result->ok(), result->output);
}

// Lets the test act while the browser is open. get() rethrows a failure.
std::future<void> browse_meanwhile(std::vector<std::string> arguments) {
  return std::async(std::launch::async, browse, std::move(arguments));
}

template <class Condition>
void wait_for_browser(const std::future<void>& browser, const Condition& is_met) {
  support::eventually(
      "the browser has done its part",
      [&] {
        return is_met() || browser.wait_for(std::chrono::seconds()) == std::future_status::ready;
      },
      std::chrono::seconds(200));
}

e2e::TestbedOptions with_short_gates() {
  e2e::TestbedOptions setup;
  setup.gate_timeout = "8s";
  setup.accepted = {"target-differs", "target-crashed"};  // lets the binary reach a member
  setup.temp_binary = setup.to.binary;
  return setup;
}

// The new server runs, but in a cluster of its own.
void use_stray_release(const e2e::Testbed& testbed) {
  const auto to = support::Release::broker_next();
  const auto stray = e2e::fake_server_binary(
      testbed, to.version, fmt::format("exec {} \"$@\" --cluster_name other", to.binary.string()));
  testbed.change_plan(to.binary, stray);
}

e2e::TestbedOptions with_r1_stream_and_hook(const std::string& after_node) {
  e2e::TestbedOptions setup{.members = {"A", "B", "D"}, .jetstream = true};
  setup.from = setup.to = support::Release::real("2.10");
  setup.accepted = {"stream-offline"};
  setup.plan = fmt::format("hooks: {{ after_node: ['{}'] }}\n", after_node);
  return setup;
}

// An upgrade that holds before its first node until the browser has removed a file, so that a slow
// browser misses nothing.
struct WatchedUpgrade {
  support::ScopedVariable token{"NATSCTL_WEB_TOKEN", kWebToken};
  int port = support::free_port();

  std::string url() const { return fmt::format("http://127.0.0.1:{}/?token={}", port, kWebToken); }

  std::unique_ptr<e2e::NatsctlProcess> start(const e2e::Testbed& testbed,
                                             std::vector<std::string> words) const {
    words.insert(words.end(), {"--web", std::to_string(port)});
    auto natsctl = testbed.start_natsctl(words);
    support::eventually(
        "natsctl serves the page",
        [&] {
          try {
            return support::http_get(port, "/").status != 0;
          } catch (const support::WireError&) {
            if (natsctl->ended()) FAIL(natsctl->wait().text);
            return false;
          }
        },
        std::chrono::seconds(60));
    return natsctl;
  }

  std::unique_ptr<e2e::NatsctlProcess> start_on_hold(const e2e::Testbed& testbed,
                                                     const std::string& alert,
                                                     const std::string& approve) const {
    e2e::js_directory();  // may take a while
    const auto hold = "test -e " + alert;
    return start(testbed,
                 {"upgrade", testbed.plan(), "--yes", "--approve", approve, "--hold-while", hold});
  }

  e2e::CommandOutput watch(const e2e::Testbed& testbed,
                           const std::string& scenario,
                           const std::string& approve = "first-node") const {
    const auto alert = testbed.file("alert", "");
    const auto natsctl = start_on_hold(testbed, alert, approve);
    browse({scenario, url(), alert});
    return natsctl->wait();
  }
};

}  // namespace

TEST_SUITE_BEGIN("e2e: web page");

TEST_CASE_FIXTURE(WatchedUpgrade,
                  "slow: an operator watches an upgrade, approves it and reads its report") {
  if (!has_browser()) return support::skip(kNoBrowser);
  e2e::TestbedOptions setup;
  setup.plan = "probe: { rate: 50, subscribers: 2, max_gap: 20s }\n";
  const e2e::Testbed testbed(setup);
  testbed.up();
  const auto result = watch(testbed, "upgrade");
  CHECK_MESSAGE(result.exit_code == 0, result.text);
  CHECK_FALSE(result.has(kWebToken));
  for (const auto& file : std::filesystem::directory_iterator(testbed.newest_run()))
    CHECK_MESSAGE(base::read_or_empty(file).find(kWebToken) == std::string::npos, file.path());
  browse({"report", testbed.newest_run() / "report.html"});
}

TEST_CASE_FIXTURE(WatchedUpgrade, "an operator sees why an upgrade failed, and the next steps") {
  if (!has_browser()) return support::skip(kNoBrowser);
  const e2e::Testbed testbed(with_short_gates());
  testbed.up();
  use_stray_release(testbed);
  const auto result = watch(testbed, "failure");
  CHECK_MESSAGE(support::ended_with(result, run::Reason::step_failed), result.text);

  const auto report = start(testbed, {"report"});
  support::Wire prometheus(port);
  prometheus.send(fmt::format(
      "GET /metrics HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer {}\r\n", kWebToken));
  CHECK(prometheus.line_with(R"(state="failed")").ends_with(" 1"));
  report->signal(SIGINT);
  CHECK(report->wait().exit_code == 0);
}

TEST_CASE_FIXTURE(WatchedUpgrade, "slow: a stale page says so, and approves no other server") {
  if (!has_browser()) return support::skip(kNoBrowser);
  const e2e::Testbed testbed({.members = {"A", "B", "D"}});
  testbed.up();
  const auto result = watch(testbed, "stale", "each-node");
  CHECK_MESSAGE(support::ended_with(result, run::Reason::paused), result.text);
  CHECK(std::ranges::count_if(testbed.server_ids(), [&](const auto& server) {
          return testbed.version(server.first) == support::Release::broker_next().version;
        }) == 2);
}

TEST_CASE("slow: the report states the outage and the earlier failure of a resumed run") {
  if (!has_browser()) return support::skip(kNoBrowser);
  const support::TempDir dir;
  const e2e::Testbed testbed(with_r1_stream_and_hook("test -e " + (dir / "ready").string()));
  testbed.up();
  e2e::JetStreamClient({fmt::format("nats://127.0.0.1:{}", testbed.client_port("A"))})
      .make_stream("LOGS", 1);
  const auto failed = testbed.natsctl({"restart", testbed.plan(), "--yes"});
  REQUIRE_MESSAGE(support::ended_with(failed, run::Reason::step_failed), failed.text);
  dir.file("ready", "");
  const auto resumed = testbed.natsctl({"resume"});
  REQUIRE_MESSAGE(resumed.exit_code == 0, resumed.text);

  const auto at = resumed.text.find("R1 and R2 streams were offline");
  REQUIRE_MESSAGE(at != std::string::npos, resumed.text);
  const auto outage = resumed.text.substr(at, resumed.text.find('\n', at) - at);
  const auto lines = outage + "\n1 of 1 stream is complete\nEarlier failures\n/after-1 failed";
  browse({"summary", testbed.newest_run() / "report.html", dir.file("lines", lines)});
}

TEST_CASE("slow: the report calls the stream of a server that is down offline, and not lost") {
  if (!has_browser()) return support::skip(kNoBrowser);
  const support::TempDir dir;
  const auto hold = (dir / "hold").string();
  const e2e::Testbed testbed(with_r1_stream_and_hook(
      fmt::format("touch {0}; while test -e {0}; do sleep 0.1; done; false", hold)));
  testbed.up();
  e2e::JetStreamClient client({fmt::format("nats://127.0.0.1:{}", testbed.client_port("A"))});
  client.make_stream("LOGS", 1);
  REQUIRE(client.publish("LOGS.line"));
  const auto host = client.leader("LOGS");
  const auto natsctl = testbed.start_natsctl({"restart", testbed.plan(), "--yes"});
  support::eventually(
      "the hook runs", [&] { return std::filesystem::exists(hold); }, std::chrono::seconds(120));
  ::kill(testbed.pid_of(host), SIGKILL);
  std::filesystem::remove(hold);
  const auto result = natsctl->wait();
  REQUIRE_MESSAGE(support::ended_with(result, run::Reason::step_failed), result.text);

  const auto lines = host +
                     " is down\nStreams that are offline: $G/LOGS\nnot checked: $G/LOGS\n"
                     "!no longer exists\n!0 after; no data lost\n!still serving";
  browse({"summary", testbed.newest_run() / "report.html", dir.file("lines", lines)});
}

TEST_CASE_FIXTURE(WatchedUpgrade, "slow: an open page follows a resumed run, with its totals") {
  if (!has_browser()) return support::skip(kNoBrowser);
  e2e::TestbedOptions setup;
  setup.plan = "probe: { rate: 50, subscribers: 2, max_gap: 20s }\n";
  const e2e::Testbed testbed(setup);
  testbed.up();
  const auto alert = testbed.file("alert", "");
  const auto first = start_on_hold(testbed, alert, "first-node");
  auto browser = browse_meanwhile({"resume", url(), alert});
  wait_for_browser(browser, [&] { return !base::read_or_empty(alert + ".paused").empty(); });
  REQUIRE(support::ended_with(first->wait(), run::Reason::paused));
  testbed.file("alert", "");
  const auto resumed = start(testbed, {"resume"});
  browser.get();
  const auto result = resumed->wait();
  CHECK_MESSAGE(result.exit_code == 0, result.text);
  const auto total = base::read_or_empty(alert + ".total");
  CHECK(std::stoi(total) > std::stoi(base::read_or_empty(alert + ".paused")));
  CHECK(testbed.natsctl({"report"}).has(total + " messages confirmed"));
}

TEST_CASE_FIXTURE(WatchedUpgrade, "slow: the page says that a failure has prevented its abort") {
  if (!has_browser()) return support::skip(kNoBrowser);
  const e2e::Testbed testbed(with_short_gates());
  testbed.up();
  use_stray_release(testbed);
  const auto result = watch(testbed, "abort");
  CHECK_MESSAGE(testbed.is_reported(result, "The abort requested by the web page"), result.text);
}

TEST_CASE_FIXTURE(WatchedUpgrade, "slow: the page counts the servers of a rollback") {
  if (!has_browser()) return support::skip(kNoBrowser);
  e2e::Testbed testbed;
  testbed.up();
  REQUIRE(testbed.natsctl({"upgrade", testbed.plan(), "--yes"}).exit_code == 0);
  testbed.kill_at("suspend recovery_finished");
  const auto rollback = testbed.start_natsctl({"rollback", "--yes"});
  rollback->wait_until_suspended();
  testbed.kill_at("");
  const auto report = start(testbed, {"report"});
  const auto suspended = testbed.file("suspended", "");
  auto browser = browse_meanwhile({"rollback", url(), suspended});
  wait_for_browser(browser, [&] { return !std::filesystem::exists(suspended); });
  rollback->signal(SIGCONT);
  browser.get();
  CHECK(rollback->wait().exit_code == 0);
}

TEST_CASE(
    "slow: the report of a long run of 100 nodes is below 2 MB and opens within two seconds") {
  const support::TempDir dir;
  const auto report = web::html_report(web_test::long_run(100));
  CHECK(report.size() < 2'000'000);
  if (!has_browser()) return support::skip(kNoBrowser);
  browse({"large", dir.file("report.html", report), web_test::kHostileName});
}

TEST_SUITE_END();
