// SPDX-License-Identifier: Apache-2.0

// Measures how often canary analysis is wrong. Each seed generates a scenario with steady, bursty and periodic
// applications, which are deployed and break at random times. A failure prints its scenario.
#include "tests/scenario/simulation/scenario.h"

#include <algorithm>
#include <random>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

// Errors: publishers and API clients. Silence: workers, sources and core subscribers.
enum class Failures { errors, silence };

class RandomWorkload {
 public:
  RandomWorkload(unsigned seed, Failures failures, bool is_release_broken) : random_(seed) {
    failures == Failures::errors ? add_senders(is_release_broken)
                                 : add_receivers(is_release_broken);
    add("wait {}ms\n{}$ natsctl upgrade plan.yaml --yes", between(0, 30'000), events_);
  }

  std::string script;
  bool has_application_bug = false;

 private:
  void add_senders(bool is_release_broken) {
    const bool breaks_publishes = between(0, 1) == 0;
    const auto* defect = !is_release_broken ? "" : breaks_publishes ? "stores-nothing" : "strict";
    add("cluster A,B,C jetstream defaults election={}ms defect={}", between(0, 1000), defect);
    const int count = between(2, 4);
    for (int i = 0; i < count; ++i)
      add("stream S{} on={}", i, std::array{"A,B,C", "B,C,A", "C,A,B"}.at(random_() % 3));
    // The first application is steady, has no bug, and uses what a broken release breaks.
    const auto steady = fmt::format("every={}ms", between(200, 1000));
    breaks_publishes ? add_publisher(0, steady, false) : add_requester(0, steady, false);
    for (int i = 1; i < count; ++i) {
      const bool has_bug = between(0, 3) == 0;
      has_application_bug |= has_bug;
      between(0, 1) == 0 ? add_publisher(i, schedule(), has_bug)
                         : add_requester(i, schedule(), has_bug);
    }
  }

  void add_receivers(bool is_release_broken) {
    const std::string defect = std::array{"ignores-acks",
                                          "ignores-pulls",
                                          "delivers-nothing",
                                          "copies-nothing",
                                          "drops-messages",
                                          "drops-queue"}
                                   .at(random_() % 6);
    add("cluster A,B,C jetstream defaults election={}ms defect={}",
        between(0, 1000),
        is_release_broken ? defect : "");
    const int count = between(2, 4);
    for (int i = 0; i <= count; ++i)
      add("stream S{} on={}{}\nconsumer S{} W",
          i,
          std::array{"A,B,C", "B,C,A", "C,A,B"}.at(random_() % 3),
          i == count && defect == "copies-nothing" ? " source=S0" : "",
          i);
    const auto steady = fmt::format("every={}ms", between(200, 1000));
    defect.starts_with("drops-") ? add_subscriber(0, steady, defect == "drops-queue", false)
                                 : add_worker(0, steady, false);
    for (int i = 1; i < count; ++i) {
      const bool has_bug = between(0, 3) == 0;
      has_application_bug |= has_bug;
      const auto times = schedule();
      between(0, 1) == 0 ? add_worker(i, times, has_bug)
                         : add_subscriber(i, times, between(0, 1) == 0, has_bug);
    }
  }

  // One in four workers pauses after each leader change. One with a bug stops pulling or acking.
  void add_worker(int stream, const std::string& schedule, bool has_bug) {
    const auto start =
        fmt::format("start-worker S{} pause={}s", stream, between(0, 3) == 0 ? between(10, 60) : 0);
    add("start-publisher S{} {}\n{}", stream, schedule, start);
    if (!has_bug) return;
    const int time = time_in_run();
    const bool stops_pulling = between(0, 1) == 0;
    at(time, fmt::format("{}-worker S{}", stops_pulling ? "stop" : "break", stream));
    at(time + bug_duration(), stops_pulling ? start : fmt::format("fix-worker S{}", stream));
  }

  // A publisher with a bug stays connected, but its messages go to another subject.
  void add_subscriber(int number, const std::string& schedule, bool is_queue, bool has_bug) {
    const std::string name =
        std::array{"orders", "billing", "search", "reports"}.at(static_cast<std::size_t>(number));
    for (int count = between(1, 3); count > 0; --count)
      add("client {0} sub={0} {1} on={2}", name, is_queue ? "queue=q" : "", "ABC"[between(0, 2)]);
    const auto publisher = fmt::format("client to{} {} pub=", name, schedule);
    add("{}{} on={}", publisher, name, "ABC"[between(0, 2)]);
    if (!has_bug && (number == 0 || between(0, 1) == 0)) return;
    const int time = time_in_run();
    at(time, "close to" + name);
    at(time, publisher + (has_bug ? "elsewhere" : name));
    if (has_bug) at(time + bug_duration(), publisher + name);
  }

  // Unlike the standard distributions, this gives the same numbers with every library.
  int between(int low, int high) {
    return low + static_cast<int>(random_() % static_cast<unsigned>(high - low + 1));
  }

  template <class... Args>
  void add(fmt::format_string<Args...> format, Args&&... args) {
    script += fmt::format(format, std::forward<Args>(args)...) + "\n";
  }

  void at(int milliseconds, const std::string& line) {
    events_ += fmt::format("after {}ms: {}\n", milliseconds, line);
  }

  int time_in_run() { return between(3000, 22'000); }

  // Half of the bugs are fixed soon, which can coincide with a move to an old server.
  int bug_duration() { return between(0, 1) == 0 ? between(1000, 10'000) : 3'600'000; }

  std::string schedule() {
    const int kind = between(0, 2);
    if (kind == 0) return fmt::format("every={}ms", between(200, 1000));
    if (kind == 1) return fmt::format("every={}s", between(3, 30));
    const int burst = between(1, 10);
    return fmt::format("every=200ms active={}s/{}s", burst, burst + between(2, 20));
  }

  void add_publisher(int stream, const std::string& schedule, bool has_bug) {
    add("start-publisher S{} {}", stream, schedule);
    if (!has_bug) return;
    const int time = time_in_run();
    at(time, fmt::format("break-publisher S{}", stream));
    at(time + bug_duration(), fmt::format("fix-publisher S{}", stream));
  }

  void add_requester(int stream, const std::string& schedule, bool has_bug) {
    const std::string name =
        std::array{"orders", "billing", "search", "reports"}.at(static_cast<std::size_t>(stream));
    const auto client = fmt::format("client {} requests={}.S{} {}",
                                    name,
                                    between(0, 1) == 0 ? "STREAM.INFO" : "CONSUMER.CREATE",
                                    stream,
                                    schedule);
    add("{} on={}", client, "ABC"[between(0, 2)]);
    if (!has_bug && between(0, 1) == 0) return;
    // A deployment replaces the instance, or adds another one.
    const int time = time_in_run();
    if (between(0, 2) > 0) at(time, "close " + name);
    at(time, has_bug ? client + " error=10025" : client);
    if (!has_bug) return;
    const int fixed = time + bug_duration();
    at(fixed, "close " + name);
    at(fixed, client);
  }

  std::mt19937 random_;
  std::string events_;
};

auto count_unrestarted_servers(simulation::World& world) {
  return std::ranges::count_if(world.hosts, [](const auto& host) {
    return !host.second.is_temporary && host.second.starts.empty();
  });
}

void measure_false_alarms(Failures failures, unsigned runs) {
  unsigned paused = 0;
  unsigned rolled_back = 0;
  std::array<unsigned, 2> total{};  // without and with an application bug
  std::array<unsigned, 2> stopped{};
  for (unsigned seed = 0; seed < runs; ++seed) {
    const RandomWorkload workload(seed, failures, false);
    simulation::Scenario scenario;
    const auto transcript = scenario.play(workload.script);
    const bool is_rolled_back = std::ranges::any_of(scenario.world().hosts, [](const auto& host) {
      return std::ranges::count(host.second.starts, "2.14.4") > 0;
    });
    CHECK_FALSE_MESSAGE(is_rolled_back, transcript);
    if (scenario.last().exit_code != 0 && !workload.has_application_bug) MESSAGE(transcript);
    if (count_unrestarted_servers(scenario.world()) > 0) MESSAGE(transcript);
    paused += count_unrestarted_servers(scenario.world()) > 0;
    rolled_back += is_rolled_back;
    ++total.at(workload.has_application_bug);
    stopped.at(workload.has_application_bug) += scenario.last().exit_code != 0;
  }
  MESSAGE(fmt::format(
      "healthy release: {} of {} rolled back, {} paused; nonzero exit code: {} of {} without an "
      "application bug, {} of {} with one",
      rolled_back,
      runs,
      paused,
      stopped[0],
      total[0],
      stopped[1],
      total[1]));
  CHECK(100 * stopped[0] <= total[0]);
  CHECK(100 * paused <= runs);
}

void measure_detection(Failures failures, unsigned runs) {
  constexpr unsigned kFirstSeed = 10'000;
  unsigned stopped_in_time = 0;
  unsigned rolled_back = 0;
  unsigned stopped_at_once = 0;
  unsigned missed = 0;
  for (unsigned seed = kFirstSeed; seed < kFirstSeed + runs; ++seed) {
    simulation::Scenario scenario;
    const RandomWorkload workload(seed, failures, true);
    const auto transcript = scenario.play(workload.script);
    // A core subscription has no backlog, so another application's pause can hide its failure.
    if (!workload.script.contains("defect=drops-"))
      CHECK_MESSAGE(scenario.last().exit_code != 0, transcript);
    const auto old_servers = count_unrestarted_servers(scenario.world());
    if (old_servers == 0) MESSAGE(transcript);
    missed += scenario.last().exit_code == 0;
    stopped_in_time += old_servers > 0;
    stopped_at_once += old_servers > 1;
    rolled_back += transcript.find("[failed-and-rolled-back]") != std::string::npos;
  }
  MESSAGE(
      fmt::format("broken release: {} of {} stopped while an old server remained, {} while two "
                  "did, {} rolled back, "
                  "{} exited with 0",
                  stopped_in_time,
                  runs,
                  stopped_at_once,
                  rolled_back,
                  missed));
  CHECK(100 * stopped_in_time >= 95 * runs);
}

}  // namespace

TEST_SUITE("canary rates") {
  TEST_CASE("random applications do not get a healthy release rolled back") {
    measure_false_alarms(Failures::errors, 12);
  }

  TEST_CASE("a release that breaks frequent traffic is stopped while an old server remains") {
    measure_detection(Failures::errors, 8);
  }

  TEST_CASE("random workers and subscribers do not pause a healthy run") {
    measure_false_alarms(Failures::silence, 8);
  }

  TEST_CASE("a release with a silent fault is stopped while an old server remains") {
    measure_detection(Failures::silence, 6);
  }

  // make test-long SUITE=canary
  TEST_CASE("500 runs with a healthy release stay within the documented false alarm rate" *
            doctest::skip()) {
    measure_false_alarms(Failures::errors, 500);
  }

  TEST_CASE("200 runs with a broken release reach the documented detection rate" *
            doctest::skip()) {
    measure_detection(Failures::errors, 200);
  }

  TEST_CASE("100 runs with workers that pause or hang stay within the documented false alarm rate" *
            doctest::skip()) {
    measure_false_alarms(Failures::silence, 100);
  }

  TEST_CASE("60 runs with a silent fault reach the documented detection rate" * doctest::skip()) {
    measure_detection(Failures::silence, 60);
  }
}
