// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"
#include "findings/not_checked.h"
#include "output/event_format.h"
#include "output/line_printer.h"
#include "output/progress_state.h"
#include "output/reports.h"
#include "output/run_result.h"
#include "output/run_summary.h"
#include "output/run_view.h"
#include "output/table.h"
#include "tests/unit/run/runner_fixture.h"

#include <sstream>

#include <doctest/doctest.h>

namespace {

bool has(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

std::string joined(const std::vector<std::string>& lines) {
  std::string text;
  for (const auto& line : lines)
    text += line + "\n";
  return text;
}

std::vector<run::Event> upgraded() {
  runner_fixture::RunnerFixture fixture;
  fixture.upgrade();
  return fixture.events();
}

std::vector<run::Event> halted() {
  runner_fixture::RunnerFixture fixture;
  fixture.unhealthy_release = "2.0";
  fixture.upgrade();
  return fixture.events();
}

run::Ending& final_ending(std::vector<run::Event>& events) {
  return std::get<run::RunFinished>(events.back().data).ending;
}

std::string stated(const std::vector<run::Event>& events, run::Topic topic) {
  return base::join(summarize(run::fold(events)).about(topic), "\n");
}

cluster::Sample sample(const std::string& node, const std::string& version, int clients) {
  cluster::Sample result;
  result.node = node;
  result.varz.emplace();
  result.varz->server_id = "ID" + node;
  result.varz->version = version;
  result.varz->connections = clients;
  result.healthz.emplace();
  result.healthz->status = "ok";
  result.routez.emplace();
  return result;
}

// Captures the output of a printer in a file.
class CapturedOutput {
 public:
  CapturedOutput() : file_(std::tmpfile()) {}

  ~CapturedOutput() { std::fclose(file_); }

  CapturedOutput(const CapturedOutput&) = delete;
  CapturedOutput& operator=(const CapturedOutput&) = delete;

  std::FILE* file() { return file_; }

  std::string text() {
    std::string result(static_cast<std::size_t>(std::ftell(file_)), '\0');
    std::rewind(file_);
    const auto got = std::fread(result.data(), 1, result.size(), file_);
    result.resize(got);
    return result;
  }

 private:
  std::FILE* file_;
};

}  // namespace

TEST_SUITE_BEGIN("report");

TEST_CASE("a clipped line keeps its width and resets its colors") {
  const output::Terminal terminal{.smart = true, .color = true, .width = 80};
  CHECK(output::clip("abcdef", 6) == "abcdef");
  CHECK(output::clip("abcdef", 4) == "abc…");
  CHECK(output::columns(terminal.paint(output::Color::red, "äöü")) == 3);
  const auto clipped = output::clip(terminal.paint(output::Color::red, "abcdef"), 3);
  CHECK(output::columns(clipped) == 3);
  CHECK(clipped.ends_with("\x1b[0m"));
}

TEST_CASE("untrusted control characters are escaped, natsctl's colors are not") {
  const output::Terminal terminal{.smart = true, .color = true, .width = 200};
  const std::string name = "\x1b]0;title\x07\x1b[2J\x1b[8mA\xc2\x9bm";
  const auto shown = terminal.escape(terminal.paint(output::Color::red, name) + "\tü\n");
  CHECK(shown == "\x1b[31m\\u001b]0;title\\u0007\\u001b[2J\\u001b[8mA\\u009bm\x1b[0m\tü\n");
  CHECK(output::Terminal().escape("\x1b[32mok") == "\\u001b[32mok");  // a pipe
  CapturedOutput out;
  output::LinePrinter printer(out.file(), terminal);
  printer.print(name);
  printer.show({name});
  CHECK(out.text().find("\x1b]") == std::string::npos);
}

TEST_CASE("a table's columns are as wide as their widest cell") {
  const auto lines = output::format_table({{"a", "b"}, {{"long one", "x"}, {"s", "y"}}}, {});
  CHECK(lines == std::vector<std::string>{"a         b", "long one  x", "s         y"});
}

TEST_CASE("the status block is redrawn on a terminal and omitted in a pipe") {
  CapturedOutput terminal;
  output::LinePrinter smart(terminal.file(), {.smart = true, .width = 20});
  smart.show({"one", "two"});
  smart.show({"three"});
  CHECK(terminal.text() == "one\ntwo\n\x1b[2A\r\x1b[Jthree\n");

  CapturedOutput pipe;
  output::LinePrinter plain(pipe.file(), {});
  plain.show({"one"});
  plain.print("stays");
  CHECK(pipe.text() == "stays\n");
}

TEST_CASE(
    "the cluster's table shows version, state, clients and routes, and why a server is down") {
  cluster::Snapshot snapshot;
  snapshot.nodes["A"] = sample("A", "1.0", 12);
  snapshot.nodes["A"].routez->peers = {{.remote_id = "IDB", .connections = 2}};
  snapshot.nodes["B"] = sample("B", "2.0", 0);
  snapshot.nodes["C"].error = "connection refused";
  const auto text = joined(output::format_table(
      output::cluster_table({"A", "B", "C"}, snapshot, {}, {}), {.width = 100}));
  CHECK(has(text, "A     1.0      healthy         12"));
  CHECK(has(text, "B\n"));
  CHECK(has(text, "not responding"));
  const auto causes = output::diagnoses_text({cluster::diagnose(snapshot, "C")}, snapshot, 80);
  CHECK(has(causes, "C is not responding: connection refused"));
  for (const auto& line : base::split(causes, '\n'))
    CHECK(line.size() <= 80);
  const output::Drains drains = {{"A", "12s in batches"}};
  const auto with_drains = joined(
      output::format_table(output::cluster_table({"A", "B", "C"}, snapshot, {}, {}, drains), {}));
  CHECK(has(with_drains, "CLIENTS  DRAIN"));
  CHECK(has(with_drains, "12       12s in batches"));
  CHECK(output::cluster_json({"A"}, snapshot, drains)["servers"].items()[0]["drain"].text() ==
        "12s in batches");
}

TEST_CASE("the progress view shows the current step, its gate values and each node's state") {
  runner_fixture::RunnerFixture fixture;
  output::ProgressState progress;
  std::string seen;
  fixture.when_waiting = [&](const std::string& step) {
    if (step != "B/move-clients") return;
    progress = {};
    for (const auto& event : fixture.events())
      progress.apply(event);
    const cluster::ServerStatus status{
        .health = cluster::Health::healthy, .version = "2.0", .clients = 3};
    progress.apply({.data = run::ClusterSampled{{{"A", status}}}});
    seen = joined(output::render(progress, fixture.clock.wall(), {.verbose = true}));
  };
  fixture.upgrade();
  CHECK(has(seen, "B/move-clients"));
  CHECK(has(seen, "clients-drained"));
  CHECK(has(seen, "A     2.0      healthy  done"));
  CHECK(has(seen, "in progress"));
  CHECK(has(seen, "temporary"));
}

TEST_CASE("a narrow terminal clips every line of the progress view") {
  output::ProgressState progress;
  for (const auto& event : upgraded())
    progress.apply(event);
  const output::Terminal narrow{.smart = true, .width = 30};
  for (const auto& line : output::render(progress, {}, narrow))
    CHECK(output::columns(line) <= 30);
}

TEST_CASE("an event is formatted as one line of text") {
  const auto events = upgraded();
  CHECK(has(*output::format_event(events.front(), {.verbose = true}), "demo to 2.0"));
  CHECK(output::format_event(events.back(), {})->starts_with("00:0"));
  CHECK(has(*output::format_event(events.back(), {}), "every member runs 2.0"));
}

TEST_CASE("an approval shows the upgraded server, and again when its health changes") {
  CapturedOutput out;
  output::RunView view(out.file(), output::Output::text, {});
  cluster::ServerStatus status{.health = cluster::Health::healthy,
                               .version = "2.0",
                               .clients = 4,
                               .leadership = cluster::Leadership{.groups = 2}};
  view.show({.data = run::ClusterSampled{{{"A", status}}}});
  view.show({.node = "A", .text = "A is done.", .data = run::ApprovalRequested{}});
  CHECK(has(out.text(),
            "A runs 2.0 and is healthy. It has 4 clients and leads 2 streams or consumers."));
  status.clients = 5;
  view.show({.data = run::ClusterSampled{{{"A", status}}}});
  CHECK_FALSE(has(out.text(), "5 clients"));
  view.show({.data = run::ClusterSampled{{{"A", {.health = cluster::Health::not_responding}}}}});
  CHECK(has(out.text(), "A is not responding."));
}

TEST_CASE("the text report fits the terminal, except for commands") {
  for (const auto& line : base::split(output::text_report(halted(), 50), '\n'))
    CHECK_MESSAGE((output::columns(line) <= 50 || line.starts_with("  natsctl ")), line);
}

TEST_CASE("the result compares the instance count with that at the start of the run") {
  auto events = upgraded();
  final_ending(events).applications = {1, 1, 30, 1};
  CHECK(stated(events, run::Topic::verified) ==
        "1 of 1 application reconnected (1 of 30 instances)");
  final_ending(events).applications = {3, 3, 2, 2};
  CHECK(stated(events, run::Topic::verified) == "3 of 3 applications reconnected");
}

TEST_CASE("an event round-trips as one line of JSON") {
  CapturedOutput out;
  output::RunView view(out.file(), output::Output::jsonl, {});
  const auto events = halted();
  for (const auto& event : events)
    view.show(event);
  std::istringstream lines(out.text());
  std::vector<run::Event> read;
  for (std::string line; std::getline(lines, line);)
    read.push_back(*run::event_from_json(*base::Json::parse(line)));
  CHECK(output::events_to_json(read) == output::events_to_json(events));
  CHECK(read.size() == events.size());
}

TEST_CASE("the text report has the result, each step and how to continue") {
  const auto good = output::text_report(upgraded());
  CHECK(has(good, "succeeded (exit code 0)"));
  CHECK_FALSE(has(good, "resume"));
  const auto bad = output::text_report(halted());
  CHECK(has(bad, "step-failed (exit code 5)"));
  CHECK(has(bad, "A/restart-node"));
  CHECK(has(bad, "node-healthy stayed shut"));
  CHECK(has(bad, "recover/A/restart-node"));
  CHECK(has(bad, "natsctl resume 20260101-demo"));
}

TEST_CASE("the JUnit report counts failed and unstarted steps") {
  const auto good = output::junit_report(upgraded(), "rehearsal of demo");
  CHECK(has(good, "failures=\"0\""));
  CHECK(has(good, "name=\"A/restart-node\""));
  const auto bad = output::junit_report(halted(), "a < b");
  CHECK(has(bad, "failures=\"1\""));
  CHECK(has(bad, "<skipped/>"));
  CHECK(has(bad, "name=\"a &lt; b\""));
}

TEST_CASE("what was not tested is reported as skipped, not as passed") {
  const findings::Findings untested = {findings::kPartNotRehearsed.at({}, "No MQTT clients.")};
  const auto junit = output::junit_report(upgraded(), "s", untested);
  CHECK(has(junit, "skipped=\"1\""));
  CHECK(has(junit, "<skipped message=\"No MQTT clients.\"/>"));
  CHECK(has(output::markdown_summary(upgraded(), "s", 0, untested), "skipped: No MQTT clients."));
  CHECK(has(output::junit_report(upgraded(), "s"), "skipped=\"0\""));
}

TEST_CASE("lost probe messages are a failed JUnit case with the message counts") {
  auto events = upgraded();
  probe::ProbeResult traffic;
  traffic.confirmed = 120;
  traffic.handover.lost = 2;
  final_ending(events).traffic = traffic;
  CHECK(
      has(output::junit_report(events, "s"), "<failure message=\"2 lost\">120 messages confirmed"));
  CHECK(has(output::text_report(events), "handover subscribers lost 2"));
}

TEST_CASE("the summary covers the whole run, across a pause and a kill") {
  auto events = upgraded();
  probe::ProbeResult traffic{.sent = 100, .confirmed = 100};
  final_ending(events).traffic = traffic;
  traffic.handover.lost = 3;
  const run::Ending pause{.reason = run::Reason::paused,
                          .traffic = traffic,
                          .consumers = {"APP/ORDERS/DUR", std::chrono::seconds(7)}};
  events.insert(events.end() - 1,
                {{.data = run::RunPaused{pause}},
                 {.data = run::RunResumed()},
                 {.data = run::LossRecorded{2}},
                 {.data = run::RunResumed()}});
  CHECK(has(stated(events, run::Topic::traffic),
            "200 messages confirmed; handover subscribers lost 5"));
  CHECK(has(stated(events, run::Topic::consumers), "7s (APP/ORDERS/DUR)"));
}

TEST_CASE("the summary names a link that was broken, with the time for which that was seen") {
  auto events = upgraded();
  const auto sample = [&](int second, std::vector<std::string> links) {
    events.insert(events.end() - 1,
                  {.time = events.front().time + std::chrono::seconds(second),
                   .data = run::ClusterSampled{.broken_links = std::move(links)}});
  };
  sample(0, {});
  CHECK(stated(events, run::Topic::outage).empty());
  sample(1, {"B received nothing from A"});
  sample(3, {});
  sample(10, {"B received nothing from A"});
  CHECK(has(stated(events, run::Topic::outage), "For a moment, B received nothing from A"));
  sample(22, {"B received nothing from A"});
  CHECK(has(stated(events, run::Topic::outage), "For at least 12s, B received nothing from A"));
}

TEST_CASE("unconfirmed probe traffic is a failed JUnit case with the reason") {
  auto events = upgraded();
  probe::ProbeResult traffic;
  traffic.sent = 12;
  traffic.confirmed = 2;
  final_ending(events).traffic = traffic;
  final_ending(events).reason = run::Reason::messages_lost;
  events.back().text = "10 of 12 messages were never confirmed";
  CHECK(has(output::junit_report(events, "s"),
            "<failure message=\"10 of 12 messages were never confirmed\">2 messages confirmed, 10 "
            "unconfirmed;"));
}

TEST_CASE("a report states whether JetStream data was preserved") {
  auto events = upgraded();
  cluster::Baseline baseline;
  auto& held = baseline[cluster::kWholeCluster].jetstream.emplace();
  held.peers = {{"1", "A"}, {"2", "B"}, {"3", "D"}};
  held.streams["APP/ORDERS"] = {.messages = 90, .first_seq = 1, .last_seq = 90};
  held.consumers["APP/ORDERS/DUR"] = {.ack_floor = 9};
  events.insert(events.begin() + 1, run::Event{.data = run::BaselineRecorded{baseline}});
  held.streams["APP/ORDERS"] = {.messages = 120, .first_seq = 1, .last_seq = 120};
  final_ending(events).jetstream = baseline;
  CHECK(has(output::text_report(events),
            "peers A, B, D unchanged; 1 of 1 stream and 1 of 1 consumer remain, 90 messages before "
            "and 120 "
            "after; no data lost"));
  held.peers = {{"1", "A"}, {"2", "B"}};
  held.streams.clear();
  held.consumers["APP/ORDERS/DUR"].ack_floor = 3;
  final_ending(events).jetstream = baseline;
  const auto text = output::text_report(events);
  CHECK(has(text, "peers A, B changed"));
  CHECK(has(text, "ORDERS no longer exists"));
  CHECK(has(text, "DUR has a lower ack floor"));
  CHECK_FALSE(has(output::text_report(upgraded()), "jetstream"));
}

TEST_CASE("the result is compared with the baseline, and only verified streams count as complete") {
  auto events = upgraded();
  cluster::Baseline baseline;
  auto& held = baseline[cluster::kWholeCluster].jetstream.emplace();
  held.streams["APP/JOBS"] = {.messages = 40, .last_seq = 40, .may_have_dead_letters = true};
  held.streams["APP/ORDERS"] = {.messages = 1, .last_seq = 1};
  held.consumers["APP/JOBS/W"] = {};
  held.consumers["APP/JOBS/R4nd0m"] = {.expires = true};
  events.insert(events.begin() + 1, run::Event{.data = run::BaselineRecorded{baseline}});
  held.consumers.erase("APP/JOBS/R4nd0m");
  held.streams["APP/JOBS"].messages = 0;
  std::string line = "1 of 2 streams verified: ";
  std::string report;
  SUBCASE("acknowledged messages") {
    line = "2 of 2 streams are complete";
    report = "41 messages before and 1 after; all removed messages are accounted for by limits";
  }
  SUBCASE("removed messages") {
    held.streams["APP/JOBS"].removed = 40;
    report = "stream APP/JOBS: 40 messages deleted or lost";
    line += report;
  }
  SUBCASE("dead letters") {
    events.insert(events.begin() + 1, run::Event{.data = run::RisksAccepted{{"dead-letters"}}});
    report = "stream APP/JOBS was not verified because dead-letters was accepted";
    line += report;
  }
  SUBCASE("another stream in place of one") {
    held.streams["APP/NEW"] = held.streams.extract("APP/JOBS").mapped();
    held.consumers.clear();
    line += "stream APP/JOBS no longer exists; 0 of 1 consumer left";
    report = "1 of 2 streams and 0 of 1 consumer remain";
  }
  SUBCASE("a stream whose server is down") {
    held.streams.erase("APP/JOBS");
    held.consumers.clear();
    final_ending(events).is_jetstream_partial = true;
    line += "offline or out of reach, and not checked: APP/JOBS";
    report = "1 messages before and 1 after; offline or out of reach, and not checked: APP/JOBS";
  }
  SUBCASE("a run that has not succeeded") {
    final_ending(events).reason = run::Reason::step_failed;
    line.clear();
    report = "the run did not verify the data";
  }
  final_ending(events).jetstream = baseline;
  CHECK(stated(events, run::Topic::verified) == line);
  CHECK(has(stated(events, run::Topic::jetstream), report));
  CHECK_FALSE(has(stated(events, run::Topic::jetstream), "no data lost"));
}

TEST_CASE("the JSON document has the reason and the exit code") {
  const auto document = output::events_to_json(halted());
  CHECK(document["reason"].text() == "step-failed");
  CHECK(document["exit_code"].integer() == run::kFailed);
}

TEST_CASE("the reports show the findings, and which risks were accepted") {
  runner_fixture::RunnerFixture fixture;
  fixture.found = {
      {.id = "no-rollback", .severity = findings::Severity::risk, .what = "No way back."},
      {.id = "old-clients", .severity = findings::Severity::note, .what = "They are old."}};
  fixture.plan.policy.accept.add("no-rollback");
  fixture.upgrade();
  const auto events = fixture.events();
  CHECK(has(output::text_report(events), "accepted  No way back. [no-rollback]"));
  CHECK(has(output::text_report(events), "note      They are old. [old-clients]"));
  CHECK(output::events_to_json(events)["findings"].items().size() == 2);
  CHECK(has(output::junit_report(events, "s"), "name=\"no-rollback\""));
  CHECK(has(output::junit_report(events, "s"), "failures=\"0\""));
  CHECK(has(output::junit_report(events, "s", {{.id = "sandbox-failed"}}), "failures=\"1\""));
}

TEST_SUITE_END();
