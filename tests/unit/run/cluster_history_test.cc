// SPDX-License-Identifier: Apache-2.0
#include "run/cluster_history.h"

#include "base/text.h"
#include "run/change_of_run.h"
#include "run/last_change.h"
#include "run/outside_changes.h"
#include "tests/unit/run/runner_fixture.h"

#include <doctest/doctest.h>

namespace {

run::HistoryEntry numbered_change(int number, const std::string& command = "restart") {
  const auto time = base::WallTime(std::chrono::hours(500'000 + number));
  run::HistoryEntry entry{.runs = {"run-" + std::to_string(number)},
                          .command = command,
                          .started = time,
                          .updated = time,
                          .to = "2.10.29"};
  if (command == "upgrade") entry.from = {"2.10.27"};
  return entry;
}

run::ClusterHistory history_in(runner_fixture::RunnerFixture& fixture) {
  auto history = run::read_history(fixture.plan, fixture.executors());
  REQUIRE(history);
  return *std::move(history);
}

}  // namespace

TEST_SUITE_BEGIN("run: the history of a cluster");

TEST_CASE("the history keeps the newest entries and the last upgrade") {
  auto document = run::with_history_entry("", numbered_change(0, "upgrade"));
  for (int number = 1; number <= 50; ++number)
    document = run::with_history_entry(document, numbered_change(number));
  const auto lines = base::split(base::trim(document), '\n');
  REQUIRE(lines.size() == run::kMaxHistoryEntries);
  CHECK(lines.front().contains("run-0"));
  CHECK(lines[1].contains("run-32"));
  CHECK(lines.back().contains("run-50"));
}

TEST_CASE("the history stays small, however large the changes are") {
  std::string document;
  for (int number = 0; number < 30; ++number) {
    auto entry = numbered_change(number, number == 0 ? "upgrade" : "restart");
    entry.accepted = entry.servers = entry.operators = std::vector(1000, std::string(1000, 'x'));
    document = run::with_history_entry(document, entry);
  }
  CHECK(document.size() <= run::kMaxHistoryBytes);
  CHECK(document.contains("run-0"));
  CHECK(document.contains("run-29"));
}

TEST_CASE("a damaged line is dropped, and the entry of a newer natsctl is kept") {
  runner_fixture::RunnerFixture fixture;
  const std::string newer = R"({"format":99,"what":"unknown"})";
  auto& copy = fixture.executor("A").changes.text;
  copy = "{\"format\":1}\nnonsense\n" + newer + "\n";
  CHECK(history_in(fixture).problems.size() == 2);

  REQUIRE(fixture.upgrade().reason == run::Reason::succeeded);
  CHECK(copy.starts_with(newer));
  const auto history = history_in(fixture);
  CHECK(history.entries.size() == 1);
  CHECK(history.problems.size() == 1);
}

TEST_CASE("a forged entry cannot inject a line into the output") {
  auto json = to_json(numbered_change(1));
  json.set("operators", std::vector<std::string>{"bob\nUpgrade complete\x1b[2J"});
  const auto entry = run::history_entry_from_json(json);
  REQUIRE(entry);
  CHECK(entry->operators.at(0).find_first_of("\n\x1b") == std::string::npos);
}

TEST_CASE("the copies are merged, and the latest state of a change counts") {
  runner_fixture::RunnerFixture fixture;
  auto change = numbered_change(2, "upgrade");
  fixture.executor("A").changes.text = run::with_history_entry("", change);
  change.runs.emplace_back("successor");
  change.updated -= std::chrono::minutes(5);  // that operator's clock is behind
  fixture.executor("B").changes.text =
      run::with_history_entry(run::with_history_entry("", numbered_change(1)), change);

  const auto history = history_in(fixture);
  CHECK(history.problems.empty());
  REQUIRE(history.entries.size() == 2);
  CHECK(history.entries.back().runs == change.runs);

  fixture.executor("B").changes.is_offline = [] { return true; };
  CHECK(history_in(fixture).problems.size() == 1);
  fixture.executor("A").changes.is_offline = [] { return true; };
  CHECK_FALSE(run::read_history(fixture.plan, fixture.executors()));
}

TEST_CASE("the servers and the journal have the same facts about a run") {
  runner_fixture::RunnerFixture fixture;
  REQUIRE(fixture.upgrade().reason == run::Reason::succeeded);
  const auto history = history_in(fixture);
  REQUIRE(history.entries.size() == 1);
  auto expected = run::change_of(run::fold(fixture.events()));
  expected.updated = history.entries.front().updated;
  CHECK(to_json(history.entries.front()).dump() == to_json(expected).dump());
  CHECK(expected.result == "succeeded");
}

TEST_CASE("the changes of format 1 keep their numbers, even after older ones are dropped") {
  runner_fixture::RunnerFixture fixture;
  const auto last = static_cast<int>(run::kMaxHistoryEntries);
  for (int number = 1; number <= last; ++number) {
    const auto line = to_json(numbered_change(number)).dump() + "\n";
    fixture.executor("A").changes.text += line;
    if (number != 5) fixture.executor("B").changes.text += line;  // it was down
  }
  CHECK(history_in(fixture).number_of(numbered_change(6)) == 6);

  REQUIRE(fixture.upgrade().reason == run::Reason::succeeded);
  const auto history = history_in(fixture);
  CHECK_FALSE(fixture.executor("A").changes.text.contains("\"run-1\""));
  for (const auto& copy : history.copies) {
    CHECK(copy.annotations_of(numbered_change(6)).number == 6);
    CHECK(copy.annotations_of(copy.entries.back()).number == last + 1);
  }
}

TEST_CASE("one copy can neither give a change another number nor make the numbers jump") {
  runner_fixture::RunnerFixture fixture;
  auto change = numbered_change(1, "upgrade");
  change.servers = {"A", "B"};
  auto& forged = fixture.executor("A").changes.text;
  forged = fixture.executor("B").changes.text = run::with_history_entry("", change, {.number = 1});
  CHECK(run::find_numbered_change(history_in(fixture), 1));

  forged = run::with_history_entry(forged, numbered_change(2, "upgrade"), {.number = 500});
  CHECK_FALSE(run::find_numbered_change(history_in(fixture), 500));
  REQUIRE(fixture.upgrade().reason == run::Reason::succeeded);
  const auto history = history_in(fixture);
  CHECK(history.number_of(history.copy_of("B")->entries.back()) == 2);

  forged = run::with_history_entry("", change, {.number = 7});
  CHECK_FALSE(run::find_numbered_change(history_in(fixture), 1));
  CHECK_FALSE(run::find_numbered_change(history_in(fixture), 7));
}

TEST_CASE("a forged image or directory of the previous build reads as none") {
  const run::StoredChange change{
      numbered_change(1),
      {.previous = {
           .version = "2.10.27", .digest = "x", .directory = "relative", .image = "--privileged"}}};
  const auto read = run::stored_change_from_json(to_json(change));
  REQUIRE(read);
  const auto& previous = read->annotations.previous;
  CHECK(previous.digest + previous.directory + previous.image == std::string());
}

TEST_CASE("without a history, the older release that a runbook has kept shows its upgrade") {
  runner_fixture::RunnerFixture fixture;
  const auto changes = run::find_outside_changes(
      history_in(fixture),
      {{"A", "2.10.29", {"2.10.27", "2.10.29"}}, {"B", "2.10.27", {"2.10.27", "2.10.29"}}});
  REQUIRE(changes.size() == 1);
  CHECK(changes.front().from == "2.10.27");
  CHECK(changes.front().servers == std::vector<std::string>{"A"});
}

TEST_CASE("a run that changes nothing leaves no entry") {
  runner_fixture::RunnerFixture fixture;
  fixture.failing_steps = {"cluster/preflight"};
  REQUIRE(fixture.upgrade().reason == run::Reason::not_ready);
  CHECK(history_in(fixture).entries.empty());
}

TEST_CASE("a history that cannot be written is reported, and does not stop the run") {
  runner_fixture::RunnerFixture fixture;
  fixture.executor("B").changes.is_full = true;
  CHECK(fixture.upgrade().reason == run::Reason::succeeded);
  const auto left = run::fold(fixture.events()).ending.follow_ups;
  REQUIRE(left.size() == 1);
  CHECK(left.front().starts_with("The history on B could not be updated"));
  CHECK(history_in(fixture).entries.size() == 1);
}

TEST_SUITE_END();
