// SPDX-License-Identifier: Apache-2.0
#include "tests/system/e2e/kills.h"

#include "base/files.h"
#include "base/text.h"
#include "plan/plan_reader.h"
#include "platform/platform.h"
#include "playbook/step.h"
#include "run/journal.h"
#include "run/run_state.h"
#include "tests/support/ended_with.h"
#include "tests/support/eventually.h"

#include <algorithm>
#include <csignal>
#include <random>

#include <doctest/doctest.h>

namespace e2e {

namespace {

constexpr int kKilled = 128 + SIGKILL;

std::string kind_of(const std::string& place) {
  return base::split(place, ' ').at(1);
}

void for_each_store(const Testbed& testbed,
                    const std::function<void(platform::RecordStore&)>& work) {
  base::Problems problems;
  const auto plan = plan::read_plan(testbed.before(), problems);
  REQUIRE(plan);
  for (const auto& node : plan->nodes)
    work(*platform::make_executor(node)->records());
}

// Returns the command line that continues after natsctl was killed.
std::vector<std::string> next_words(const Testbed& testbed, const std::vector<std::string>& words) {
  const auto events = run::load_journal(testbed.newest_run() / "journal.jsonl");
  if (!events || events->empty()) return words;
  const bool order = words.front() == "rollback" || words.front() == "abort";
  return order && !run::fold(*events).request ? words : std::vector<std::string>{"resume"};
}

// Returns the files that an uninterrupted upgrade keeps for its members; see
// src/platform/host/host_executor.h.
std::string kept_by_natsctl(const TestbedOptions& options) {
  std::vector<std::string> lines;
  for (const auto& node : options.members) {
    lines.push_back(node);
    for (const auto* file : {"context", "job.log", "lock", "releases", "server", "server.log"})
      lines.push_back(node + "/" + file);
    lines.push_back(node + "/current -> releases/" + options.to.version);
    lines.push_back(node + "/previous -> releases/" + options.from.version);
    for (const auto& release : {options.from, options.to}) {
      const auto dir = node + "/releases/" + release.version;
      lines.push_back(dir);
      lines.push_back(dir + "/nats-server");
      lines.push_back(dir + "/sha256");
    }
  }
  std::sort(lines.begin(), lines.end());
  return base::join(lines, "\n");
}

}  // namespace

void wait_for_step(const Testbed& testbed, NatsctlProcess& running, const std::string& step) {
  support::eventually(
      step + " begins",
      [&] {
        const auto text = base::read_file(testbed.newest_run() / "journal.jsonl");
        return running.ended() || (text && text->find("\"step_started\",\"step\":\"" + step +
                                                      "\"") != std::string::npos);
      },
      std::chrono::seconds(60));
}

CommandOutput upgrade_with_fault(Testbed& testbed,
                                 const std::string& step,
                                 const std::function<void()>& fault) {
  testbed.kill_at("suspend step_started " + step);
  const auto running = testbed.start_natsctl({"upgrade", "--yes", testbed.plan()});
  testbed.kill_at("");
  running->wait_until_suspended();
  fault();
  running->signal(SIGCONT);
  return running->wait();
}

std::vector<std::string> steps_of(const Testbed& testbed) {
  const auto events = run::load_journal(testbed.newest_run() / "journal.jsonl");
  REQUIRE(events);
  std::vector<std::string> ids;
  for (const auto& step : run::fold(*events).steps.list)
    ids.push_back(step.id);
  return ids;
}

std::vector<std::string> kill_points_of(const std::vector<std::string>& steps,
                                        const std::vector<std::string>& moments) {
  std::vector<std::string> places;
  const auto add = [&](const std::string& event, const std::string& step) {
    for (const auto& moment : moments)
      places.push_back(moment + " " + event + (step.empty() ? "" : " " + step));
  };
  add("run_started", "");
  add("baseline_recorded", "");
  for (const auto& step : steps) {
    add("step_started", step);
    if (step.ends_with("/restart-node")) add("step_waiting", step);
    add("step_finished", step);
  }
  add("run_finished", "");
  return places;
}

std::vector<std::string> sample_of(const std::vector<std::string>& places,
                                   std::size_t count,
                                   unsigned seed) {
  std::vector<std::string> sample;
  std::mt19937 random(seed);
  std::sample(places.begin(), places.end(), std::back_inserter(sample), count, random);
  return sample;
}

CommandOutput killed_at_each(Testbed& testbed,
                             const std::vector<std::string>& words,
                             const std::vector<std::string>& places,
                             std::set<std::string>& kinds) {
  auto next = words;
  for (const auto& place : places) {
    CAPTURE(place);
    run_until(testbed, next, place);
    kinds.insert(kind_of(place));
    next = next_words(testbed, words);
  }
  return testbed.natsctl(next);
}

void run_until(Testbed& testbed, const std::vector<std::string>& words, const std::string& place) {
  testbed.kill_at(place);
  const auto result = testbed.natsctl(words);
  testbed.kill_at("");
  REQUIRE_MESSAGE(result.exit_code == kKilled, result.text);
}

void move_leases_to(const Testbed& testbed, const std::string& host) {
  for_each_store(testbed, [&](platform::RecordStore& store) {
    const auto stored = *store.read();
    auto document = *base::Json::parse(stored.text);
    auto lease = document["lease"];
    lease.set("host", host);
    lease.set("user", "alice@" + host);
    document.set("lease", lease);
    REQUIRE(store.replace(stored.revision, document.dump())->has_value());
  });
}

void kill_server(const Testbed& testbed, const std::string& node) {
  ::kill(testbed.pid_of(node), SIGKILL);
  support::eventually(node + " is gone", [&] { return !testbed.answers(node); });
}

void lose_journals(const Testbed& testbed, const TestbedOptions& options) {
  std::filesystem::remove_all(testbed.path("natsctl-state"));
  for (const auto& node : options.members)
    support::eventually(node + " runs", [&] { return testbed.answers(node); });
}

TestbedOptions quick() {
  TestbedOptions options;
  options.stable_for = "100ms";
  options.grace = "100ms";
  return options;
}

CommandOutput killed_at_any_time(Testbed& testbed,
                                 int kills,
                                 unsigned seed,
                                 const std::function<void()>& after_kill) {
  std::mt19937 random(seed);
  std::uniform_int_distribution<int> milliseconds(20, 1500);
  std::vector<std::string> words = {"upgrade", "--yes", testbed.plan()};
  for (int kill = 0; kill < kills; ++kill) {
    auto running = testbed.start_natsctl(words);
    const auto until =
        std::chrono::steady_clock::now() + std::chrono::milliseconds(milliseconds(random));
    support::eventually("the time to kill it is reached", [&] {
      return running->ended() || std::chrono::steady_clock::now() >= until;
    });
    running->signal(SIGKILL);
    const auto result = running->wait();
    if (result.exit_code != kKilled) return result;
    after_kill();
    words = next_words(testbed, words);
  }
  return testbed.natsctl(words);
}

void pause_with_temp_node(Testbed& testbed) {
  auto running = testbed.start_natsctl({"upgrade", "--yes", testbed.plan()});
  support::eventually("C has joined", [&] { return testbed.answers("C"); });
  running->signal(SIGINT);
  const auto result = running->wait();
  REQUIRE_MESSAGE(support::ended_with(result, run::Reason::interrupted), result.text);
}

void check_each_upgraded(const Testbed& testbed, const TestbedOptions& options) {
  for (const auto& node : options.members) {
    CAPTURE(node);
    CHECK(testbed.version(node) == options.to.version);
    CHECK(testbed.starts(node, options.to.version) == 1);
    CHECK(testbed.varz(node)["routes"].integer() > 0);
  }
  CHECK_FALSE(testbed.answers("C"));
}

void check_same_end(const Testbed& testbed, const TestbedOptions& options) {
  check_each_upgraded(testbed, options);
  for_each_store(testbed, [](auto& store) { CHECK(store.read()->text == ""); });
  CHECK(testbed.kept() == kept_by_natsctl(options));
}

}  // namespace e2e
