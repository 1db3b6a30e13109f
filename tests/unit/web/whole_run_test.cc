// SPDX-License-Identifier: Apache-2.0
// Every output shows a run as a whole, across its hops and resumes.
#include "base/text.h"
#include "output/notification.h"
#include "output/reports.h"
#include "output/run_view.h"
#include "web/metrics.h"
#include "web/page_data.h"

#include <doctest/doctest.h>

namespace {

using namespace std::chrono_literals;

// Writes the events of an upgrade of the server A from 1.0 through 2.0 to 3.0.
struct Story {
  std::vector<run::Event> events;
  std::string hop = "20270101-000000-demo-5c0f1e";
  std::uint64_t seq = 0;
  base::WallTime now;

  void add(run::EventData data, std::string text = {}, std::string step = {}) {
    events.push_back({++seq, now, hop, std::move(step), "A", std::move(text), std::move(data)});
  }

  void start(const std::string& release, std::vector<std::string> next) {
    run::RunStarted started{.command = "upgrade",
                            .cluster = "demo",
                            .release = release,
                            .playbook = "upgrade",
                            .servers = {"A"},
                            .next_releases = std::move(next)};
    started.steps.list = {{.id = "A/activate-release", .action = "activate-release", .node = "A"},
                          {.id = "A/restart-node", .action = "restart-node", .node = "A"}};
    add(started);
  }

  void step(const std::string& id, base::nanoseconds duration) {
    add(run::StepStarted{true}, {}, id);
    now += duration;
    add(run::StepFinished{}, {}, id);
  }

  void finish_hop(run::Ending ending = {}) {
    step("A/activate-release", 0s);
    step("A/restart-node", 10s);
    ending.reason = run::Reason::succeeded;
    add(run::RunFinished{ending}, "upgraded");
  }

  void reach_intermediate_version(const run::Ending& ending = {}) {
    start("2.0", {"3.0"});
    finish_hop(ending);
    add(run::PathContinued{.releases = {"3.0"}}, "waiting 3m");
  }

  void reach_target(const run::Ending& ending = {}) {
    now += 3min;
    hop = run::hop_id_of(hop, 2);
    seq = 0;
    start("3.0", {});
    finish_hop(ending);
  }

  web::PageState page(bool is_active = false) const {
    web::PageState page;
    for (const auto& event : events)
      page.apply(event);
    page.is_active = is_active;
    return page;
  }

  base::Json data(bool is_active = false) const { return web::page_data(page(is_active), now); }

  std::string stated(run::Topic topic) const {
    return base::join(summarize(run::fold(events)).about(topic), "\n");
  }

  std::vector<base::Json> notifications() const {
    std::vector<base::Json> posts;
    run::RunState state;
    for (const auto& event : events) {
      if (auto post = output::notification_of(event, state)) posts.push_back(*std::move(post));
    }
    return posts;
  }
};

std::string join_field(const std::vector<base::Json>& objects, std::string_view field) {
  std::vector<std::string> texts;
  for (const auto& object : objects)
    texts.push_back(object[field].text());
  return base::join(texts, ", ");
}

}  // namespace

TEST_SUITE("the whole run") {
  TEST_CASE_FIXTURE(Story, "between two hops, a run is still running, and can be paused") {
    reach_intermediate_version();
    const auto live = data(true);
    CHECK(live["title"].text() == "The upgrade of demo to 3.0 is running");
    CHECK(join_field(live["hops"].items(), "state") == "done, pending");
    CHECK(live["buttons"].texts() == std::vector<std::string>{"pause", "abort"});
    const auto metrics = web::metrics_text(page(true));
    CHECK(metrics.contains(R"(state="running"} 1)"));
    CHECK(metrics.contains(R"(natsctl_run_hops_done{cluster="demo"} 1)"));
    CHECK(data(false)["status"].text() == "killed");
    CHECK(output::events_to_json(events)["exit_code"].is_null());
  }

  TEST_CASE_FIXTURE(Story, "a refused hop is the result in every output") {
    reach_intermediate_version();
    add(run::PathStopped{.reason = run::Reason::hop_refused, .risks = {"x:A"}}, "too risky");
    CHECK(data()["cause"].text() == "too risky");
    CHECK(join_field(data()["commands"].items(), "command").contains(" --accept x:A"));
    CHECK(output::events_to_json(events)["exit_code"].integer() == run::kFailed);
    CHECK(output::text_report(events).contains("hop-refused (exit code 5)"));
    CHECK(output::junit_report(events, "s").contains(R"(<failure message="too risky"/>)"));
    CHECK(output::markdown_summary(events, "s", run::kFailed, {}).contains("❌ too risky"));
    CHECK(notifications().back()["event"].text() == "run_paused");
    CHECK(notifications().back()["exit_code"].integer() == run::kFailed);
  }

  TEST_CASE_FIXTURE(Story, "the result of a path has the measurements of all hops") {
    run::Ending first{.traffic = probe::ProbeResult{.sent = 5, .confirmed = 5},
                      .outages = {.longest = 40s},
                      .canary = {"odd"}};
    first.traffic->handover.lost = 2;
    reach_intermediate_version(first);
    reach_target(
        {.traffic = probe::ProbeResult{.sent = 7, .confirmed = 7}, .outages = {.longest = 2s}});
    CHECK(stated(run::Topic::result) == "upgraded, 3m20s for the whole path");
    CHECK(stated(run::Topic::outage).ends_with("offline for up to 40s"));
    CHECK(stated(run::Topic::traffic).starts_with("12 messages confirmed"));
    CHECK(stated(run::Topic::canary) == "Hop to 2.0: odd");
    CHECK(output::junit_report(events, "s").contains(R"(<failure message="2 lost">)"));
    CHECK(join_field(data()["groups"].items(), "hop") == "2.0, 3.0");
    CHECK(join_field(output::events_to_json(events)["hops"].items(), "release") == "2.0, 3.0");

    const auto posts = notifications();
    CHECK(join_field(posts, "event") == "run_started, hop_finished, run_finished");
    CHECK(posts.back()["run"] == posts.front()["run"]);
    CHECK(posts.back()["seq"].unsigned_integer() == events.size());
  }

  TEST_CASE_FIXTURE(Story, "a resumed run keeps its failure, its accepted risk and all attempts") {
    start("3.0", {});
    step("A/activate-release", 0s);
    add(run::StepStarted{true}, {}, "A/restart-node");
    now += 60s;
    add(run::StepFailed{}, "the gate stayed shut:\n  ORDERS is gone", "A/restart-node");
    add(run::RunPaused{{run::Reason::step_failed}}, "the gate stayed shut");
    CHECK(stated(run::Topic::failure).empty());
    now += 1h;
    add(run::RunResumed{});
    add(run::RisksAccepted{{"data-lost:ORDERS"}});
    step("A/restart-node", 5s);
    add(run::RunFinished{{run::Reason::succeeded}}, "upgraded");

    const auto junit = output::junit_report(events, "s");
    for (const auto& text : {output::text_report(events),
                             output::markdown_summary(events, "s", 0, {}),
                             output::events_to_json(events)["summary"].dump(),
                             junit,
                             data().dump()}) {
      CHECK_MESSAGE(text.contains("ORDERS is gone"), text);
      CHECK_MESSAGE(text.contains("data-lost"), text);
    }
    CHECK(junit.contains(R"(name="A/restart-node" time="65.000")"));
    CHECK(junit.contains(R"(failures="0")"));
    CHECK(join_field(data()["findings"].items(), "severity") == "accepted");
    CHECK(join_field(data()["groups"].items().at(0)["steps"].items(), "took").ends_with("1m5s"));
    CHECK(stated(run::Topic::outage).empty());  // a pause is no kill
  }

  TEST_CASE_FIXTURE(Story, "what a killed process has measured is part of the result") {
    start("3.0", {});
    add(run::ClusterSampled{.measured = run::Measurements{{.longest = 9s}, "APP/S/C", 28s}});
    now += 1min;
    add(run::RunResumed{});
    finish_hop();
    CHECK(stated(run::Topic::outage).contains("offline for up to 9s"));
    CHECK(stated(run::Topic::outage).contains("did not watch the cluster for 1m"));
    CHECK(stated(run::Topic::consumers).contains("28s (APP/S/C)"));
  }

  TEST_CASE_FIXTURE(Story, "a crash has the time at which it happened, not that of its event") {
    start("3.0", {});
    add(run::ServersObserved{{{"A", {}}}});
    std::string expected = "A crashed";
    SUBCASE("a sample has shown it") {
      now += 2s;
      add(run::ClusterSampled{{{"A", {.health = cluster::Health::down}}}});
    }
    SUBCASE("it happened during a pause") {
      now += 1h;
      add(run::ClusterSampled{{{"A", {.version = "1.0", .uptime = 10min}}}});
      now -= 10min;
      expected += ", at some time since 00:00:00";
    }
    const auto crashed = now;
    now += 20min;
    add(run::ServerExited{}, "A crashed");
    CHECK(page().history.back().time == crashed);
    CHECK(page().history.back().what == expected);
  }
}
