// SPDX-License-Identifier: Apache-2.0
#include "base/process.h"
#include "tests/support/promtool.h"
#include "tests/unit/run/runner_fixture.h"
#include "tests/unit/web/long_run.h"
#include "web/document.h"
#include "web/metrics.h"
#include "web/page_data.h"

#include <algorithm>
#include <filesystem>

#include <doctest/doctest.h>

namespace {

using namespace std::chrono_literals;
using base::Json;
using Events = std::vector<run::Event>;
using Texts = std::vector<std::string>;

bool has_part(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

web::PageState page_of(const Events& events, bool is_active = false) {
  web::PageState page;
  for (const auto& event : events)
    page.apply(event);
  page.is_active = is_active;
  return page;
}

Json data_of(const Events& events, bool is_active = false) {
  return web::page_data(page_of(events, is_active), {});
}

// Returns one field of each object in the array.
Texts each(const Json& array, std::string_view field) {
  Texts texts;
  for (const auto& item : array.items())
    texts.push_back(item[field].text());
  return texts;
}

// Returns the events up to the moment at which B waits for its clients to leave.
Events until_b_drains() {
  runner_fixture::RunnerFixture fixture;
  Events events;
  fixture.when_waiting = [&](const std::string& step) {
    if (step == "B/move-clients") events = fixture.events();
  };
  fixture.upgrade();
  return events;
}

// Returns the charts of a run that has these events of its only server A, two seconds apart.
Json charts_of(const std::vector<run::EventData>& later) {
  Events events = {{.data = run::RunStarted{.servers = {"A"}}}};
  for (const auto& data : later)
    events.push_back({.time = events.back().time + 2s, .data = data});
  return data_of(events)["charts"];
}

run::ClusterSampled counted(std::int64_t messages, std::chrono::seconds uptime) {
  return {{{"A", {.version = "1.0", .in_msgs = messages, .uptime = uptime}}}};
}

}  // namespace

TEST_SUITE_BEGIN("page");

TEST_CASE("the page of a finished upgrade has its result, and the steps grouped by node") {
  runner_fixture::RunnerFixture fixture;
  fixture.upgrade();
  const auto data = data_of(fixture.events());
  CHECK(data["title"].text() == "The upgrade of demo to 2.0 succeeded");
  CHECK(each(data["groups"], "title") == Texts{"Preparation", "A", "B", "Completion"});
  CHECK(each(data["nodes"], "name") == Texts{"A", "B", "C"});
  CHECK(each(data["charts"]["restarts"], "node") == Texts{"A", "B"});
  CHECK(data["buttons"].items().empty());
  CHECK(data["commands"].items().empty());
}

TEST_CASE("the page of a failed upgrade shows the node, its recovery and the next steps") {
  runner_fixture::RunnerFixture fixture;
  fixture.unhealthy_release = "2.0";
  fixture.upgrade();
  auto events = fixture.events();
  const auto data = data_of(events);
  CHECK(data["title"].text() == "The upgrade of demo to 2.0 failed at A");
  CHECK(data["nodes"].items().at(0)["label"].text() == "failed, recovered");
  CHECK(has_part(each(data["summary"], "text").at(0), "No application impact seen"));
  CHECK(has_part(data["cause"].text(), "node-healthy stayed shut"));
  CHECK(each(data["nodes"], "state") == Texts{"failed", "pending", "pending"});
  CHECK(each(data["groups"], "title") ==
        Texts{"Preparation", "A", "A: recovery", "Cleanup", "B", "Completion"});
  CHECK(has_part(each(data["commands"], "command").at(0), "natsctl resume"));
  CHECK(data["charts"]["restarts"].items().at(0)["failed"].boolean());

  fixture.unhealthy_release.clear();
  fixture.resume();
  const auto resumed = data_of(fixture.events());
  CHECK(resumed["status"].text() == "succeeded");
  CHECK(resumed["cause"].text().empty());
  CHECK(has_part(each(resumed["summary"], "text").back(), "UTC, step A/restart-node failed: "));
  CHECK(each(resumed["groups"], "state") == Texts(7, "done"));
}

TEST_CASE("the page of a rollback shows which nodes were rolled back") {
  runner_fixture::RunnerFixture fixture;
  fixture.upgrade();
  fixture.handle_request(run::ControlRequest::rollback);
  const auto data = data_of(fixture.events());
  CHECK(data["status"].text() == "rolled_back");
  CHECK(each(data["nodes"], "state") == Texts{"undone", "undone", "pending"});

  auto events = fixture.events();
  events.insert(events.begin() + 1, run::Event{.data = counted(0, 1s)});
  CHECK(data_of(events)["versions"].text() == "2.0 → 1.0 (rollback)");
  web::PageState page;
  page.is_active = true;
  std::vector<std::int64_t> done;
  for (const auto& event : events) {
    page.apply(event);
    if (page.state().request)
      done.push_back(web::page_data(page, {})["progress"]["done"].integer());
  }
  CHECK(std::ranges::is_sorted(done));
  CHECK(done.back() == 2);
}

TEST_CASE("a server is not pending between its steps, and not done while it is down") {
  auto events = until_b_drains();
  events.push_back({.data = run::ClusterSampled{{{"A", {.health = cluster::Health::down}}}}});
  CHECK(each(data_of(events, true)["nodes"], "label").at(0) == "changed, now down");
  while (!events.back().is<run::StepFinished>() || events.back().step != "B/wait")
    events.pop_back();
  CHECK(each(data_of(events, true)["nodes"], "label").at(1) == "in progress");
}

TEST_CASE("an abort that a failure has prevented is reported") {
  runner_fixture::RunnerFixture fixture;
  fixture.unhealthy_release = "2.0";
  auto is_requested = false;
  fixture.when_waiting = [&](const std::string& step) { is_requested |= step == "A/restart-node"; };
  fixture.options.pending_request = [&] {
    return is_requested ? std::optional(run::RequestReceived{.by = "bob"}) : std::nullopt;
  };
  fixture.upgrade();
  CHECK(has_part(data_of(fixture.events())["summary"].dump(),
                 "The abort requested by bob was not carried out"));
}

TEST_CASE("a waiting gate shows its unmet conditions with expected and actual values") {
  auto events = until_b_drains();
  events.push_back(
      {.step = "B/move-clients",
       .node = "B",
       .data = run::StepWaiting{{{"full-mesh", "B", true, "2 routes", "2 routes"},
                                 {"clients-drained", "B", false, "7 clients", "none"}}}});
  const auto data = data_of(events, true);
  CHECK(data["status"].text() == "running");
  CHECK(each(data["groups"], "state") == Texts{"done", "done", "active", "pending"});
  const auto& steps = data["groups"].items().at(2)["steps"].items();
  const auto waiting =
      std::ranges::find(steps, "active", [](const Json& step) { return step["state"].text(); });
  REQUIRE(waiting != steps.end());
  CHECK(each((*waiting)["unmet"], "actual") == Texts{"7 clients"});
  CHECK(each((*waiting)["unmet"], "expected") == Texts{"none"});
}

TEST_CASE("the page offers only the buttons that the run would accept") {
  auto events = until_b_drains();
  CHECK(data_of(events, true)["buttons"].texts() == Texts{"pause", "abort"});

  const auto killed = data_of(events, false);
  CHECK(killed["status"].text() == "killed");
  CHECK(killed["buttons"].items().empty());
  CHECK_FALSE(killed["commands"].items().empty());

  events.push_back({.node = "A", .text = "Continue?", .data = run::ApprovalRequested{}});
  auto page = page_of(events, true);
  CHECK(web::page_data(page, {})["buttons"].texts() == Texts{"approve", "pause", "abort"});
  page.pending = {.request = run::ControlRequest::abort, .by = "bob@desk"};
  CHECK(web::page_data(page, {})["buttons"].items().empty());
  CHECK(has_part(web::page_data(page, {})["pending"].text(), "bob@desk"));
}

TEST_CASE("an approval shows the current state of the upgraded server") {
  auto events = until_b_drains();
  events.push_back({.node = "A", .text = "Continue?", .data = run::ApprovalRequested{}});
  events.push_back(
      {.data = run::ClusterSampled{
           {{"A", {.health = cluster::Health::unhealthy, .version = "2.0", .clients = 1}}}}});
  CHECK(has_part(data_of(events, true).dump(), "A runs 2.0 and is unhealthy. It has 1 client."));
}

TEST_CASE("the message rate follows the clock of the server, also across its restart") {
  const auto charts = charts_of({counted(5000, 100s),
                                 counted(5300, 103s),
                                 counted(5300, 103s),
                                 run::ClusterSampled{{{"A", {}}}},
                                 counted(40, 2s)});
  CHECK(charts["received"].dump() == "[null,100,100,0,20]");
  CHECK(charts["lag"].is_null());
  CHECK(charts["plain_gap"].is_null());
}

TEST_CASE("the charts omit the time during which a run was paused") {
  Events events = web_test::long_run(1);
  const auto end = data_of(events)["charts"]["end"].integer();
  events.back().data = run::RunPaused{{run::Reason::paused}};
  events.push_back({.time = events.back().time + 1min, .data = run::RunResumed{}});
  const auto charts = data_of(events)["charts"];
  CHECK(charts["end"].integer() == end);
  CHECK(charts["resumptions"].items() == Json::Array{end});
}

TEST_CASE("merging the samples of a long run keeps the peaks of lag and gaps") {
  auto sample = counted(0, 1s);
  sample.servers["A"].leadership.emplace();
  sample.gaps.emplace();
  std::vector<run::EventData> samples(3000, sample);
  sample.servers["A"].leadership->lag = 777;
  sample.gaps->plain = 555ms;
  samples[1234] = sample;
  const auto charts = charts_of(samples);
  CHECK(charts["times"].items().size() <= 400);
  CHECK(std::ranges::count(charts["lag"].items(), Json(777)) == 1);
  CHECK(std::ranges::count(charts["plain_gap"].items(), Json(555)) == 1);
}

TEST_CASE("a hostile name cannot inject HTML into the report") {
  auto events = web_test::long_run(2);
  std::get<run::RunStarted>(events.front().data).cluster = web_test::kHostileName;
  const auto report = web::html_report(events);
  CHECK_FALSE(has_part(report, "<img"));
  CHECK_FALSE(has_part(report, "<!--"));
  CHECK(has_part(report, "default-src 'none'"));
  CHECK_FALSE(has_part(report, "connect-src"));
  CHECK_FALSE(has_part(report, "unsafe-"));
}

TEST_CASE("the report shows accepted risks, and has the text report for readers without scripts") {
  runner_fixture::RunnerFixture fixture;
  fixture.found = {
      {.id = "no-rollback", .severity = findings::Severity::risk, .what = "No way back."}};
  fixture.plan.policy.accept.add("no-rollback");
  fixture.upgrade();
  CHECK(each(data_of(fixture.events())["findings"], "severity") == Texts{"accepted"});
  CHECK(has_part(web::html_report(fixture.events()), "accepted  No way back. [no-rollback]"));
}

TEST_CASE("the metrics have the state, the progress and the version of each node") {
  auto events = web_test::long_run(3);
  events.resize(1 + 3 * 14);
  const auto metrics = web::metrics_text(page_of(events, true));
  for (const auto* line : {R"(natsctl_run_state{cluster="fleet",state="running"} 1)",
                           R"(natsctl_run_state{cluster="fleet",state="failed"} 0)",
                           R"(natsctl_run_steps_done{cluster="fleet"} 14)",
                           R"(natsctl_run_nodes_done{cluster="fleet"} 1)",
                           R"(\"\\<!--",version="2.10.27"} 1)",
                           R"(node="nats-eu-west-1",version="2.9.10"} 1)"})
    CHECK_MESSAGE(has_part(metrics, std::string(line) + "\n"), line);
}

TEST_CASE("the metrics pass promtool") {
  const auto promtool = support::find_promtool();
  if (!promtool) return;
  const auto metrics = web::metrics_text(page_of(web_test::long_run(3)));
  const auto checked = base::run_command(
      {.argv = {*promtool, "check", "metrics"}, .timeout = 90s, .input = metrics});
  REQUIRE(checked);
  CHECK_MESSAGE(checked->ok(), checked->output);
}

TEST_SUITE_END();
