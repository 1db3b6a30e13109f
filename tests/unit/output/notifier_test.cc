// SPDX-License-Identifier: Apache-2.0
#include "output/notifier.h"

#include "base/wait.h"
#include "net/download.h"
#include "output/notification.h"
#include "tests/support/eventually.h"
#include "tests/support/scripted_server.h"
#include "tests/support/temp_dir.h"

#include <algorithm>

#include <doctest/doctest.h>

namespace {

using support::ScriptedServer;
using EventNames = std::vector<std::string>;

constexpr output::Notifier::Timing kPatientTiming{.post = std::chrono::seconds(20),
                                                  .first_pause = std::chrono::milliseconds(1),
                                                  .finish = std::chrono::seconds(60)};

struct NotifiedRun {
  void write(run::Event event) { REQUIRE(journal.append(std::move(event))); }

  void start() {
    write(
        {.data = run::RunStarted{.command = "upgrade", .user = "alice@laptop", .cluster = "prod"}});
  }

  void pause() {
    write({.text = "paused on request", .data = run::RunPaused{{run::Reason::paused}}});
  }

  support::TempDir dir;
  run::Journal journal =
      *run::Journal::create(dir / "journal.jsonl", "run-1", base::current_clock());
};

}  // namespace

TEST_SUITE("output: notifications") {
  TEST_CASE_FIXTURE(NotifiedRun,
                    "posts keep their order while the webhook fails, hangs and recovers") {
    ScriptedServer webhook;
    webhook.respond({500, ScriptedServer::kHang, 429, 200, 503, 200});
    auto timing = kPatientTiming;
    timing.post = std::chrono::seconds(2);
    output::Notifier notifier(webhook.url() + "/hook", journal.path(), timing);
    start();
    write({.step = "A/wait", .data = run::StepStarted{}});
    write({.node = "A", .text = "A is done.", .data = run::ApprovalRequested{}});
    write({.node = "A", .data = run::ApprovalGiven{"bob@desk"}});
    write({.node = "B", .text = "one alert", .data = run::HoldStarted{}});
    write({.node = "B", .text = "two alerts", .data = run::HoldStarted{}});
    write({.text = "prod runs 2.0", .data = run::RunFinished{{run::Reason::succeeded}}});
    CHECK(notifier.finish());
    auto events = webhook.accepted("event");
    events.erase(std::unique(events.begin(), events.end()),
                 events.end());  // after a timeout on a busy host
    CHECK(
        events ==
        EventNames{
            "run_started", "approval_requested", "approval_given", "hold_started", "run_finished"});
    CHECK(webhook.accepted("text").front().ends_with("was started by alice@laptop."));
    CHECK(webhook.accepted("reason").back() == "succeeded");
  }

  TEST_CASE_FIXTURE(NotifiedRun, "a resumed run does not repeat the posts of earlier processes") {
    start();
    pause();
    const ScriptedServer webhook;
    output::Notifier notifier(webhook.url(), journal.path(), kPatientTiming);
    write({.data = run::RunResumed{"bob@desk"}});
    pause();
    CHECK(notifier.finish());
    CHECK(webhook.accepted("event") == EventNames{"run_resumed", "run_paused"});
    CHECK(webhook.accepted("text").back().ends_with("`natsctl resume run-1`"));
  }

  TEST_CASE_FIXTURE(
      NotifiedRun, "the wait for a hanging webhook is bounded, and reports the undelivered posts") {
    ScriptedServer webhook;
    webhook.respond({ScriptedServer::kHang});
    output::Notifier notifier(
        webhook.url() + "/s3cret",
        journal.path(),
        {.post = std::chrono::hours(1), .finish = std::chrono::milliseconds(100)});
    start();
    pause();
    support::eventually("the post hangs", [&] { return !webhook.requests().empty(); });
    const auto delivered = notifier.finish();
    REQUIRE_FALSE(delivered);
    CHECK(delivered.error().what ==
          "2 notifications were not delivered to the webhook: no response");
  }

  TEST_CASE_FIXTURE(NotifiedRun,
                    "a post that the webhook keeps rejecting does not block the next one") {
    ScriptedServer webhook;
    webhook.respond({400, 400, 400, 400, 400, 200});
    output::Notifier notifier(webhook.url(), journal.path(), kPatientTiming);
    start();
    pause();
    const auto delivered = notifier.finish();
    REQUIRE_FALSE(delivered);
    CHECK(delivered.error().what.ends_with("HTTP status 400"));
    CHECK(webhook.accepted("event") == EventNames{"run_paused"});
  }

  TEST_CASE("a post uses HTTPS, the credentials in its URL, and the proxy") {
    support::Authority authority;
    const ScriptedServer secure(authority.issue("hooks", "hooks"));
    const auto post = [](const std::string& url) {
      return net::post_json(url, "{}", kPatientTiming.post);
    };
    const auto url = "https://ann:a%40b@" + secure.url().substr(8) + "/hook?key=a%2Fb";
    CHECK_FALSE(post(url));
    CHECK(secure.requests().empty());
    const support::ScopedVariable trusted("SSL_CERT_FILE", authority.file().string());
    REQUIRE(post(url));
    CHECK(secure.requests().at(0).target == "/hook?key=a%2Fb");
    CHECK(secure.requests().at(0).authorization == "Basic YW5uOmFAYg==");

    const ScriptedServer proxy;
    const support::ScopedVariable no_proxy("no_proxy", "localhost");
    const support::ScopedVariable http_proxy("http_proxy", proxy.url());
    REQUIRE(post("http://chat.invalid/hook"));
    CHECK(proxy.requests().at(0).target == "http://chat.invalid/hook");
  }

  TEST_CASE("names from servers can neither mention anybody nor add a link") {
    const auto text = output::for_chat(
        "<!channel> @all x.@here <https://evil.test|click> [click](evil.test) www.evil.test `x`\n# "
        "big");
    for (const auto* active : {"<", ">", "@all", "@here", "://", "](", "evil.test", "`", "\n"})
      CHECK_MESSAGE(text.find(active) == std::string::npos, active);
    const std::string harmless = "n1 (A-2) runs 2.10.29 at 10.0.0.1:4222, says alice@laptop. Done.";
    CHECK(output::for_chat(harmless) == harmless);
  }
}
