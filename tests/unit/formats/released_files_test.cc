// SPDX-License-Identifier: Apache-2.0

#include "controller/history.h"
#include "gates/conditions.h"
#include "plan/plan_reader.h"
#include "rehearsal/snapshot_checks.h"
#include "run/journal.h"
#include "run/journal_format.h"
#include "run/provisions/demand.h"
#include "run/run_state.h"
#include "run/stored_change.h"
#include "tests/support/temp_dir.h"
#include "tests/unit/formats/released.h"

#include <algorithm>

namespace {

// Returns the path of a value in `stored` that `rewritten` does not have, or an empty string.
std::string find_loss(const base::Json& stored,
                      const base::Json& rewritten,
                      const std::string& path = "$") {
  if (!stored.is_object() && !stored.is_array())
    return stored.dump() == rewritten.dump() ? "" : path;
  for (const auto& [key, value] : stored.fields()) {
    if (auto loss = find_loss(value, rewritten[key], path + "." + key); !loss.empty()) return loss;
  }
  if (stored.items().size() > rewritten.items().size()) return path;
  for (std::size_t i = 0; i < stored.items().size(); ++i) {
    auto loss = find_loss(stored.items()[i], rewritten.items()[i], path + "[]");
    if (!loss.empty()) return loss;
  }
  return {};
}

run::RunState fold_journal(const std::string& file) {
  const auto events = run::load_journal(file);
  REQUIRE_MESSAGE(events, events.error().what);
  return run::fold(*events);
}

// Checks the snapshot's servers against a config in which `from` is replaced with `to`.
std::string check_edit(const std::string& commit, const std::string& from, const std::string& to) {
  const auto file = released::path_of(commit, "snapshot.json");
  const support::TempDir dir;
  auto snapshot = rehearsal::read_snapshot(file);
  const auto edited = rehearsal::read_snapshot(
      dir.file("edited.json", base::replace_all(base::read_or_empty(file), from, to)));
  REQUIRE((snapshot && edited));
  REQUIRE(snapshot->nodes[0].config.tree() != edited->nodes[0].config.tree());
  snapshot->nodes[0].next_config = edited->nodes[0].config;
  const auto found = rehearsal::check_recorded_clients(*snapshot->plan, *snapshot);
  return found.empty() ? "nothing" : found.front().id;
}

}  // namespace

TEST_SUITE("released files") {
  TEST_CASE("every event of a released journal is read without loss") {
    for (const std::string commit : released::kRunCommits) {
      CAPTURE(commit);
      const auto file = released::path_of(commit, "finished.jsonl");
      const auto lines = released::read_lines(file);
      const auto events = run::load_journal(file);
      REQUIRE_MESSAGE(events, events.error().what);
      REQUIRE(events->size() == lines.size());
      for (std::size_t i = 0; i < lines.size(); ++i)
        CHECK(find_loss(lines[i]["data"], to_json((*events)[i])["data"]) == std::string());

      const auto state = run::fold(*events);
      CHECK(state.succeeded());
      CHECK(state.version_before("n2") == "2.12.15");
      for (const auto& step : state.steps.list) {
        CHECK(step.type().name == step.action);
        for (const auto& condition : step.gate.value_or(playbook::Gate()).conditions)
          CHECK_MESSAGE(gates::find_condition(condition) != nullptr, condition);
      }
    }
  }

  TEST_CASE("a released journal of a paused run is continued in the current format") {
    for (const std::string commit : released::kRunCommits) {
      CAPTURE(commit);
      const support::TempDir dir;
      const auto text = base::read_or_empty(released::path_of(commit, "paused.jsonl"));
      const auto file = dir.file("journal.jsonl", text);
      const auto paused = fold_journal(file);
      CHECK(paused.phase == run::Phase::paused);
      CHECK(paused.failed.value_or("").ends_with("/after-1"));
      CHECK(paused.failure.evidence == run::Evidence::none);

      auto journal = run::Journal::reopen(file, base::current_clock());
      REQUIRE(journal);
      REQUIRE(journal->append({.data = run::RunResumed()}));
      CHECK(released::read_lines(file).back()["format"].integer() == run::kJournalFormat);
      REQUIRE(journal->append({.data = run::StepFailed{.evidence = run::Evidence::exited}}));
      CHECK(base::read_or_empty(file).starts_with(text));
      CHECK(fold_journal(file).failure.evidence == run::Evidence::exited);
    }
  }

  TEST_CASE("a released run that paused with provisions still has them, and removes them") {
    const auto state = fold_journal(released::path_of("5b76a173", "paused-scaled.jsonl"));
    CHECK(state.scaled.size() == 2);
    CHECK(state.has_temp_node());
    const auto& next = *state.remaining_steps().front();
    CHECK(next.changes_member());
    const auto demand = run::demand_of(state, {.next = &next});
    CHECK(demand.temp_node.need == run::Need::wanted);
    REQUIRE(demand.extra_replicas.declaration != nullptr);
    CHECK(state.provided.contains(demand.extra_replicas.declaration->id));
    CHECK(state.undo == std::vector<std::string>{"remove-temp-node", "restore-replicas"});

    const auto document = released::read_json("5b76a173", "run-record.json");
    CHECK(run::check_record_format(document["format"]));
    const auto record = run::record_from_json(document["record"]);
    REQUIRE(record);
    CHECK(find_loss(document["record"], to_json(*record)) == std::string());
    CHECK(record->scaled.size() == 2);
  }

  TEST_CASE("an ending of format 3 lists all streams unless a server was faulty") {
    auto line = released::read_lines(released::path_of("16baa477", "paused.jsonl")).back();
    const auto is_partial = [&] {
      return run::event_from_json(run::migrate_event(line, 3))->ending()->is_jetstream_partial;
    };
    CHECK_FALSE(is_partial());
    auto data = line["data"];
    data.set("faulty_servers", base::Json::Array{"n1"});
    line.set("data", data);
    CHECK(is_partial());
  }

  TEST_CASE("the plan of a released run is read") {
    for (const std::string commit : released::kRunCommits) {
      base::Problems problems;
      const auto plan =
          plan::parse_plan("/srv/shop/plan.yaml",
                           base::read_or_empty(released::path_of(commit, "plan.yaml")),
                           problems);
      REQUIRE(plan);
      CHECK(plan->nodes.size() == 3);
    }
  }

  TEST_CASE("a released run record is read without loss, and has no known direction") {
    for (const std::string commit : released::kCommits) {
      const auto document = released::read_json(commit, "run-record.json");
      CHECK(run::check_record_format(document["format"]));
      const auto record = run::record_from_json(document["record"]);
      REQUIRE(record);
      CHECK(find_loss(document["record"], to_json(*record)) == std::string());
      CHECK(record->direction == run::Direction::unknown);
    }
    CHECK_FALSE(run::check_record_format(run::kRecordFormat + 1));
  }

  TEST_CASE("a history of format 1 is read without loss") {
    const auto lines = released::read_lines(released::path_of("history-1", "history.jsonl"));
    REQUIRE(lines.size() > 1);
    for (const auto& line : lines) {
      const auto change = run::stored_change_from_json(line);
      REQUIRE(change);
      CHECK(find_loss(line, to_json(change->entry)) == std::string());
    }
  }

  TEST_CASE("a released snapshot is read without loss") {
    for (const std::string commit : released::kCommits) {
      const auto snapshot = rehearsal::read_snapshot(released::path_of(commit, "snapshot.json"));
      REQUIRE_MESSAGE(snapshot, snapshot.error().what);
      auto stored = released::read_json(commit, "snapshot.json");
      const auto rewritten = released::parse(to_text(*snapshot));
      stored.set("apiVersion", rewritten["apiVersion"]);
      CHECK(find_loss(stored, rewritten) == std::string());
    }
  }

  TEST_CASE("a snapshot without clients does not pass a change to the users") {
    const std::string user = R"(user: \"shop\")";
    const std::string typo = R"(user: \"shpo\")";
    CHECK(check_edit("ae66992d", user, typo) == "snapshot-without-clients");
    CHECK(check_edit("f1b217db", user, typo) == "disruptive-config-change");
  }

  TEST_CASE("a snapshot without clients passes a change that cannot affect them") {
    CHECK(check_edit("ae66992d", R"(\"30s\")", R"(\"40s\")") == "nothing");
  }

  TEST_CASE("a released history of the controller is read without loss") {
    for (const std::string name : {"current", "refused", "failed", "lockout"}) {
      const auto text =
          released::read_json("f1b217db", "annotations/" + name + ".json")["natsctl/history"]
              .text();
      const auto rewritten = released::parse(controller::History::read(text).text());
      CHECK(find_loss(released::parse(text), rewritten) == std::string());
    }
  }
}
