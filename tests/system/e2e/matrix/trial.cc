// SPDX-License-Identifier: Apache-2.0
#include "tests/system/e2e/matrix/trial.h"

#include "base/text.h"
#include "base/wait.h"
#include "nats/version.h"
#include "plan/plan_reader.h"
#include "rehearsal/jetstream_load.h"
#include "run/exit_code.h"
#include "tests/system/e2e/testbed.h"

#include <algorithm>
#include <regex>
#include <set>
#include <stdexcept>
#include <thread>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace matrix {

namespace {

using base::Json;
using support::Release;

constexpr auto kMaxRunTime = std::chrono::minutes(20);
constexpr auto kTimeWithoutDuplicates = std::chrono::minutes(3);

struct StreamKind {
  const char* name;
  const char* config;
  const char* consumer = nullptr;
  nats::Version since = {};
};

const std::vector<StreamKind> kStreams = {
    {"ORDERS", R"({"num_replicas":3})", "{}"},
    {"LOGS", R"({"num_replicas":1})", "{}"},
    {"EVENTS", R"({"num_replicas":3})", R"({"num_replicas":1})"},
    {"JOBS", R"({"num_replicas":3,"retention":"workqueue"})", "{}"},
    {"NEWS", R"({"num_replicas":3,"retention":"interest"})", "{}"},
    {"CACHE", R"({"num_replicas":3,"storage":"memory"})"},
    {"LOCKS", R"({"num_replicas":3,"max_msgs_per_subject":1,"discard":"new"})"},
    {"SETTINGS", R"({"num_replicas":1,"max_msgs_per_subject":5,"discard":"new"})"},
    {"MIRROR", R"({"num_replicas":3,"subjects":[],"mirror":{"name":"ORDERS"}})"},
    {"ARCHIVE", R"({"num_replicas":1,"subjects":[],"sources":[{"name":"ORDERS"}]})"},
    {"PACKED",
     R"({"num_replicas":3,"compression":"s2"})",
     R"({"filter_subjects":["PACKED.1","PACKED.2"]})",
     {2, 10, 0}},
    {"SESSIONS", R"({"num_replicas":3,"allow_msg_ttl":true})", nullptr, {2, 11, 0}},
    {"COUNTERS", R"({"num_replicas":3,"allow_msg_counter":true})", nullptr, {2, 12, 0}},
    {"ATOMIC", R"({"num_replicas":3,"allow_atomic":true})", nullptr, {2, 12, 0}},
    {"TIMERS", R"({"num_replicas":3,"allow_msg_schedules":true})", nullptr, {2, 12, 0}},
    {"FAST", R"({"num_replicas":3,"allow_batched":true})", nullptr, {2, 14, 0}}};

Json merged(Json config, const char* more) {
  const auto parsed = *Json::parse(more);
  for (const auto& [key, value] : parsed.fields())
    config.set(key, value);
  return config;
}

std::vector<rehearsal::StreamModel> streams_of(const Release& release,
                                               const std::vector<std::string>& nodes) {
  std::vector<rehearsal::StreamModel> streams;
  for (const auto& kind : kStreams) {
    if (*nats::Version::parse(release.version) < kind.since) continue;
    const auto config = Json::object({{"name", kind.name},
                                      {"subjects", std::vector{std::string(kind.name) + ".*"}},
                                      {"retention", "limits"}});
    streams.push_back({nodes, "APP", merged(config, kind.config), 200, 40'000});
    const auto consumer = Json::object(
        {{"durable_name", "WORKER"}, {"ack_policy", "explicit"}, {"deliver_policy", "all"}});
    if (kind.consumer != nullptr) streams.back().consumers = {merged(consumer, kind.consumer)};
  }
  return streams;
}

e2e::TestbedOptions options_for(const Release& from, const Release& to) {
  e2e::TestbedOptions options;
  options.members = {"n1", "n2", "n3"};
  options.from = from;
  options.to = to;
  options.jetstream = true;
  options.users = e2e::two_accounts("jetstream: enabled, ");
  options.stable_for = base::format_duration(plan::Policy().gates.stable_for);
  options.gate_timeout = base::format_duration(plan::Policy().gates.timeout);
  return options;
}

template <class T>
T value_or_throw(base::Result<T> result) {
  if (!result) throw std::runtime_error(result.error().what);
  return *std::move(result);
}

// Returns the IDs in the command that natsctl prints to accept the risks; none if it prints none.
std::vector<std::string> risks_to_accept(const std::string& output) {
  std::smatch match;
  std::set<std::string> ids;
  if (std::regex_search(output, match, std::regex("natsctl .* --accept '?([^ '\n]+)"))) {
    for (const auto& entry : base::split(match.str(1), ','))
      ids.insert(findings::id_of(entry));
  }
  return {ids.begin(), ids.end()};
}

class Cluster {
 public:
  Cluster(const Release& from, const Release& to) : testbed_(options_for(from, to)) {
    testbed_.change_plan("use: always", "use: auto");
    testbed_.up();
    testbed_.wait_for_stable_meta_group();
    base::Problems problems;
    plan_ = plan::read_plan(testbed_.plan(), problems).value();
    const rehearsal::LoadSettings settings{.streams = streams_of(from, {"n1", "n2", "n3"}),
                                           .credentials = {{"APP", {}}},
                                           .max_bytes = 10'000'000};
    load_ = value_or_throw(rehearsal::JetStreamLoad::start(plan_, settings, {}));
    // The load also verifies itself, so that the upgrade is not blamed for a fault of the old release.
    Row before;
    evaluate(before);
    if (!before.detail.empty()) throw std::runtime_error("before the upgrade: " + before.detail);
  }

  const e2e::Testbed& testbed() const { return testbed_; }

  // Runs the command as an operator would: if it names risks beforehand, again with these accepted.
  void run(std::vector<std::string> command, Row& row) {
    const auto servers = testbed_.server_ids();
    auto result = timed(command, row);
    if (result.exit_code == run::kRefused && testbed_.server_ids() == servers) {
      row.accepted = risks_to_accept(result.text);
      if (row.accepted.empty()) return refuse(result.text, row);
      accepted_.add_all(row.accepted);
      load_->avoid(accepted_);
      // Its remedy asks for this time. Monitoring does not show when a log was compacted.
      if (std::ranges::contains(row.accepted, "duplicate-messages"))
        std::this_thread::sleep_for(kTimeWithoutDuplicates);
      command.insert(command.end(), {"--accept", base::join(row.accepted, ",")});
      result = timed(command, row);
    }
    // A rollback inherits the acceptances of its upgrade.
    for (const auto& id : accepted_.entries) {
      if (!std::ranges::contains(row.accepted, id) && result.has("accepted " + id))
        row.accepted.push_back(id);
    }
    evaluate(row);
    if (result.exit_code != 0) row.detail = fmt::format("natsctl exits with {}", result.exit_code);
    for (const auto& node : plan_.nodes) {
      if (row.detail.empty() && testbed_.version(node.name) != row.to)
        row.detail = node.name + " runs another release";
    }
    row.verdict = row.detail.empty() ? Row::Verdict::passed : Row::Verdict::failed;
    // A failed assertion also keeps the directory of the servers.
    CHECK_MESSAGE(row.detail.empty(), result.text);
  }

 private:
  e2e::CommandOutput timed(const std::vector<std::string>& command, Row& row) const {
    const auto start = std::chrono::steady_clock::now();
    auto result = testbed_.start_natsctl(command)->wait(kMaxRunTime);
    row.seconds = std::chrono::duration<double>(std::chrono::steady_clock::now() - start).count();
    return result;
  }

  // Only a rule of the catalog may refuse a healthy cluster.
  static void refuse(const std::string& output, Row& row) {
    std::smatch match;
    const bool is_by_rule =
        std::regex_search(output, match, std::regex(R"(error (rollback-impossible))"));
    row.verdict = is_by_rule ? Row::Verdict::refused : Row::Verdict::failed;
    row.detail = is_by_rule ? match.str(1) : "refused without a rule";
    if (!is_by_rule) fmt::print(stderr, "==== {} → {}\n{}", row.from, row.to, output);
  }

  void evaluate(Row& row) {
    cluster::Poller poller(base::current_clock());
    for (const auto& node : plan_.nodes)
      poller.add(node);
    const auto earlier = std::exchange(report_, value_or_throw(load_->finish(poller, {})));
    load_->resume();
    row.detail = base::join(report_.violations, "; ");
    row.publishes = report_.publishes - earlier.publishes;
    row.failed_publishes = report_.failed_publishes - earlier.failed_publishes;
    row.rejected_writes = report_.rejected_writes - earlier.rejected_writes;
  }

  const e2e::Testbed testbed_;
  plan::Plan plan_;
  std::unique_ptr<rehearsal::JetStreamLoad> load_;
  rehearsal::DataReport report_;
  findings::Acceptances accepted_;  // so far; the applications do as these risks ask
};

void fail(Row& row, const std::exception& error) {
  row.verdict = Row::Verdict::failed;
  row.detail = error.what();
}

}  // namespace

std::vector<Row> try_pair(const Release& from, const Release& to) {
  std::vector<Row> rows = {{from.version, to.version}, {to.version, from.version}};
  rows[1].detail = "the upgrade has not passed";
  auto* current = rows.data();
  try {
    Cluster cluster(from, to);
    cluster.run({"upgrade", "--yes", cluster.testbed().plan()}, *current);
    if (current->verdict == Row::Verdict::passed) cluster.run({"rollback", "--yes"}, *++current);
  } catch (const std::exception& error) {
    fail(*current, error);
  }
  return rows;
}

Row try_path(const Release& from, const Release& to, const std::string& mirror) {
  Row row{from.version, to.version};
  try {
    Cluster cluster(from, to);
    cluster.testbed().change_plan("binary: " + to.binary.string(), "mirror: '" + mirror + "'");
    cluster.run({"upgrade", "--yes", cluster.testbed().plan()}, row);
  } catch (const std::exception& error) {
    fail(row, error);
  }
  return row;
}

}  // namespace matrix
