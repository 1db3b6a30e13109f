// SPDX-License-Identifier: Apache-2.0

// Fails if natsctl writes other keys than before under the same format number; see README.md.
#include "base/environment.h"
#include "commands/stored_target.h"
#include "controller/history.h"
#include "rehearsal/cluster_snapshot.h"
#include "run/journal.h"
#include "run/journal_format.h"
#include "run/stored_change.h"
#include "tests/unit/formats/released.h"

#include <algorithm>
#include <regex>
#include <set>

#include <fmt/format.h>

namespace {

using Keys = std::set<std::string>;

// Adds the path and type of each value. Keys that are data, such as the names of servers, become `*`.
void add_keys(Keys& keys, const std::string& path, const base::Json& json) {
  static const std::regex field_name("(natsctl/)?[a-z][a-zA-Z_-]*(sha256)?");
  for (const auto& [key, value] : json.fields()) {
    // A snapshot copies these from the server.
    if (key == "monitoring" || key == "config") {
      keys.insert(path + "." + key);
    } else {
      add_keys(keys, path + "." + (std::regex_match(key, field_name) ? key : "*"), value);
    }
  }
  // An array whose items are not objects may be a tuple.
  const auto& items = json.items();
  const bool is_tuple = !std::ranges::all_of(items, &base::Json::is_text) &&
                        !std::ranges::all_of(items, &base::Json::is_object);
  for (std::size_t i = 0; i < items.size(); ++i)
    add_keys(keys, is_tuple ? fmt::format("{}[{}]", path, i) : path + "[]", items[i]);
  if (json.fields().empty() && items.empty()) keys.insert(json.is_text() ? path + " (text)" : path);
}

void check_keys(const std::string& format, const Keys& keys) {
  const auto file = support::in_project("tests/unit/formats/keys/" + format + ".txt");
  if (!base::environment_variable("FORMATS_UPDATE").empty() && !std::filesystem::exists(file))
    REQUIRE(base::write_file(file, fmt::format("{}\n", fmt::join(keys, "\n"))));
  const auto lines = base::split(base::trim(base::read_or_empty(file)), '\n');
  const Keys known(lines.begin(), lines.end());
  std::vector<std::string> differences;
  std::ranges::set_symmetric_difference(keys, known, std::back_inserter(differences));
  INFO("A changed format needs a new number; see tests/unit/formats/README.md. This is ", format);
  CHECK(base::join(differences, "\n") == std::string());
}

run::RunRecord make_full_record() {
  run::RunRecord record{
      .final_release = "2.15.4", .server_ids = {{"A", "ID"}}, .undo = {"remove-temp-node"}};
  auto& scaled = record.scaled["APP/ORDERS"];
  scaled.replicas = 1;
  scaled.scaled_to = 3;
  record.at_stop = {.streams = {{"APP/ORDERS", {}}},
                    .consumers = {{"APP/ORDERS/DUR", {}}},
                    .requests = {{"ID", 0}},
                    .has_clients = true};
  record.paused_run = std::make_shared<const run::RunRecord>();
  return record;
}

run::HistoryEntry make_full_history_entry() {
  const run::HistoryEntry::Texts one = {""};
  return {.runs = one,
          .from = one,
          .digests = one,
          .servers = one,
          .operators = one,
          .approvers = one,
          .accepted = one};
}

template <std::size_t... kIndex>
std::vector<run::EventData> make_each_event(std::index_sequence<kIndex...>) {
  return {std::variant_alternative_t<kIndex, run::EventData>()...};
}

// Events with the optional parts and lists that the released journals leave empty.
std::vector<run::EventData> make_rare_events() {
  run::Ending ending{.traffic = probe::ProbeResult(), .remedies = {cluster::RemedyCommand()}};
  const cluster::JetStreamBaseline of_tenants{.accounts = {{"AKEY", "prod"}}};
  return {run::BaselineRecorded{{{"A", {.jetstream = of_tenants}}}},
          run::RunStarted{.predecessor = make_full_record()},
          run::HistoryExtended{.digests = {""}, .handover = make_full_history_entry()},
          run::FindingsRecorded{.findings = {findings::Finding()}},
          run::ClusterSampled{.gaps = probe::Gaps()},
          run::ReplicasRecorded{make_full_record().scaled},
          run::StepFinished{actions::ReconnectVerdict()},
          run::RunFinished{std::move(ending)}};
}

}  // namespace

TEST_SUITE("format numbers") {
  TEST_CASE("the journal has the keys and names of its format number") {
    auto events = run::load_journal(released::path_of("f1b217db", "finished.jsonl"));
    REQUIRE(events);
    constexpr auto kAll = std::make_index_sequence<std::variant_size_v<run::EventData>>();
    for (const auto& list : {make_each_event(kAll), make_rare_events()}) {
      for (const auto& data : list)
        events->push_back({.data = data});
    }

    Keys keys;
    for (const auto& event : *events)
      add_keys(keys, std::string(event.name()), to_json(event)["data"]);
    add_keys(keys, "line", to_json(run::Event{.data = run::HoldEnded()}));
    const auto add_names = [&](const char* type, const auto& names) {
      keys.insert(fmt::format("{}: {}", type, fmt::join(names, " ")));
    };
    add_names("evidence", run::names_of(run::Evidence()));
    add_names("progress", run::names_of(run::Progress()));
    add_names("response", run::names_of(run::Response()));
    check_keys(fmt::format("journal-{}", run::kJournalFormat), keys);
  }

  TEST_CASE("the run record has the keys of its format number") {
    Keys keys;
    add_keys(keys, "record", to_json(make_full_record()));
    check_keys(fmt::format("run-record-{}", run::kRecordFormat), keys);
  }

  TEST_CASE("a history entry has the keys of its format number") {
    Keys keys;
    add_keys(keys, "entry", to_json(make_full_history_entry()));
    check_keys(fmt::format("history-{}", run::kHistoryFormat), keys);
  }

  TEST_CASE("a line of the history has the keys of its format number") {
    const run::StoredChange change{make_full_history_entry(),
                                   {.previous = {.version = "2.15.1"}, .planned = {""}}};
    Keys keys;
    add_keys(keys, "entry", to_json(change));
    check_keys(fmt::format("history-{}", run::kStoredChangeFormat), keys);
  }

  TEST_CASE("the target of a run has the keys of its format number") {
    const commands::StoredTarget target{
        .places = {{"A", {.settings = {{"HostName", ""}}}}},
        .variables = {{"KUBECONFIG", ""}, {"NATS_URL", std::nullopt}},
        .fingerprints = {{"STAGE", ""}},
        .contexts = commands::StoredTarget::Contexts{.variables = {{"NATS_CONTEXT", ""}}},
        .writers = {{{"/srv/ops", {"user 1001"}}}}};
    Keys keys;
    add_keys(keys, "target", to_json(target));
    check_keys(fmt::format("target-{}", commands::kTargetFormat), keys);
  }

  TEST_CASE("a snapshot has the keys of its apiVersion") {
    auto snapshot = rehearsal::read_snapshot(released::path_of("f1b217db", "snapshot.json"));
    REQUIRE(snapshot);
    snapshot->workload = {.outlines = {{"Secret users/users.conf", {"accounts"}}},
                          .password_origins = {{"app", "$PASSWORD"}}};
    const auto json = released::parse(to_text(*snapshot));
    Keys keys;
    add_keys(keys, "snapshot", json);
    check_keys("snapshot-" + base::split(json["apiVersion"].text(), '/').back(), keys);
  }

  TEST_CASE("the controller's annotations have the keys of their format number") {
    using controller::History;
    const History history{.stop = History::Stop(),
                          .baseline = History::Baseline(),
                          .lockout = History::Lockout{.applications = {{"Shop", {"nats-0"}}}},
                          .servers = {{"nats-0", {}}},
                          .last_good_revision = "nats-7"};
    Keys keys;
    add_keys(keys, "annotations", platform::to_annotations({}));
    add_keys(keys, "history", released::parse(history.text()));
    check_keys(fmt::format("annotations-{}", History::kFormat), keys);
  }
}
