// SPDX-License-Identifier: Apache-2.0

// `make bench SUITE=commands`: the time, CPU and memory of each command that users wait for. Each case
// prints a table. docs/benchmarks.md describes the method and the environment variables.
#include "base/environment.h"
#include "base/files.h"
#include "base/text.h"
#include "run/journal.h"
#include "tests/project_paths.h"
#include "tests/support/environment.h"
#include "tests/support/eventually.h"
#include "tests/support/ports.h"
#include "tests/support/wire.h"
#include "tests/system/e2e/bench/filled_cluster.h"

#include <algorithm>
#include <chrono>
#include <csignal>
#include <functional>
#include <random>

#include <doctest/doctest.h>
#include <fmt/core.h>

namespace {

using namespace std::chrono_literals;
using e2e::ClusterSize;
using Seconds = std::chrono::duration<double>;
using Words = std::vector<std::string>;

constexpr ClusterSize kUsual{.servers = 3,
                             .streams = 30,
                             .consumers = 100,
                             .subscriptions = 4'500,
                             .accounts = 10,
                             .messages = 20'000};
constexpr double kMinMessagesPerSecond = 10'000;

// Varies all counts but that of the servers by up to a fifth, so that no code is tuned to them.
ClusterSize draw_size(unsigned servers_factor, unsigned data_factor) {
  static const unsigned seed = support::number_from("SEED", std::random_device()() % 10'000);
  std::mt19937 random(seed);
  const auto draw = [&](const char* variable, unsigned usual) {
    const auto count = usual * data_factor * std::uniform_real_distribution(0.8, 1.2)(random);
    return support::number_from(variable, static_cast<unsigned>(count));
  };
  const ClusterSize size{support::number_from("SERVERS", kUsual.servers * servers_factor),
                         draw("STREAMS", kUsual.streams),
                         draw("CONSUMERS", kUsual.consumers),
                         draw("SUBSCRIPTIONS", kUsual.subscriptions),
                         draw("ACCOUNTS", kUsual.accounts),
                         draw("MESSAGES", kUsual.messages)};
  fmt::print(
      "\nSEED={}: {} servers, {} streams, {} consumers, {} subscriptions, {} accounts, {} "
      "messages\n",
      seed,
      size.servers,
      size.streams,
      size.consumers,
      size.subscriptions,
      size.accounts,
      size.messages);
  return size;
}

bool is_selected(const std::string& command) {
  const auto only = base::environment_variable("COMMANDS");
  return only.empty() || std::ranges::contains(base::split(only, ','), command);
}

// Runs the commands on one cluster, and prints a row for each.
class CommandTimer {
 public:
  CommandTimer(const ClusterSize& size, std::chrono::milliseconds round_trip)
      : size_(size), cluster_(size, round_trip) {
    fmt::print("\n| round trip of {} ms | seconds | CPU seconds | peak MiB |\n|---|--:|--:|--:|\n",
               round_trip.count());
  }

  void time_all() {
    for (const auto* command : {"status", "check", "runbook"}) {
      if (is_selected(command)) time(command, {command, plan_});
    }
    if (is_selected("rehearse"))
      time("rehearse", {"rehearse", plan_, "--from-binary", cluster_.first_release().binary});
    if (is_selected("reload")) time_reload();
    if (is_selected("verify_content")) time_content_verification();
    if (!is_selected("upgrade")) return;
    time("upgrade", {"upgrade", plan_, "--yes"});
    time("report", {"report", "--html", testbed_.path("report.html")});
    time_web_page();
    time_takeover();
    time("rollback", {"rollback", "--yes", testbed_.newest_run().filename()});
  }

 private:
  using Meanwhile = std::function<void(e2e::NatsctlProcess&)>;

  void time(const std::string& name, const Words& words, const Meanwhile& meanwhile = nullptr) {
    const auto began = std::chrono::steady_clock::now();
    const auto natsctl = testbed_.start_natsctl(words);
    if (meanwhile) meanwhile(*natsctl);
    const auto result = natsctl->wait(30min);
    const Seconds took = std::chrono::steady_clock::now() - began;
    const auto log = support::in_build("bench-" + name + ".log");
    REQUIRE(base::write_file(log, result.text));
    CHECK_MESSAGE(result.exit_code == 0, name, " has failed; see ", log);
    const auto& cost = natsctl->cost();
    fmt::print(
        "| {} | {:.2f} | {:.2f} | {:.0f} |\n", name, took.count(), cost.cpu_seconds, cost.peak_mib);
    static_cast<void>(std::fflush(stdout));
  }

  void time_reload() {
    base::fs::create_directory(testbed_.path("new"));
    for (const auto& node : cluster_.members())
      testbed_.file("new/" + node + ".conf", testbed_.config_of(node) + "max_connections: 90000\n");
    time("reload", {"reload", plan_, "--yes", "--config", testbed_.path("new/{node}.conf")});
  }

  // Restarts one server, and reads the large stream before and after.
  void time_content_verification() {
    const auto usual = base::read_or_empty(plan_);
    testbed_.change_plan("policy: { ",
                         fmt::format("policy: {{ jetstream: {{ verify_content: [{}] }}, ",
                                     e2e::FilledCluster::kLargeStream));
    time("verify_content", {"restart", plan_, "--yes", "--only", cluster_.members().back()});
    REQUIRE(base::write_file(plan_, usual));

    const auto events = run::load_journal(testbed_.newest_run() / "journal.jsonl");
    REQUIRE(events);
    base::WallTime began;
    Seconds longest{};
    for (const auto& event : *events) {
      if (!event.step.contains("verify-content")) continue;
      if (event.is<run::StepStarted>()) began = event.time;
      longest = std::max<Seconds>(longest, event.time - began);
    }
    REQUIRE(longest > 0s);
    // It reads the copy of each replica.
    const auto rate = 3 * size_.messages / longest.count();
    fmt::print("| … messages read per second | {:.0f} | | |\n", rate);
    WARN(rate >= kMinMessagesPerSecond);
  }

  // From the start of the command until a browser has the page of the finished run.
  void time_web_page() {
    const support::ScopedVariable token("NATSCTL_WEB_TOKEN", "token-of-the-benchmark");
    const int port = support::free_port();
    time("web page", {"report", "--web", std::to_string(port)}, [&](auto& natsctl) {
      support::eventually("natsctl serves the page", [&] {
        try {
          return support::http_get(port, "/?token=token-of-the-benchmark").status == 200;
        } catch (const support::WireError&) {
          return false;
        }
      });
      natsctl.signal(SIGINT);
    });
  }

  // Another operator finishes the restart of one server, whose natsctl was killed near its end.
  void time_takeover() {
    const auto words_of = [&](const char* user) {
      return Words{"--state-dir",
                   testbed_.path(user),
                   "restart",
                   plan_,
                   "--yes",
                   "--take-over",
                   "--only",
                   cluster_.members().back()};
    };
    testbed_.kill_at("before step_finished " + cluster_.members().back() + "/restart-node");
    const auto killed = testbed_.start_natsctl(words_of("first"))->wait(30min);
    testbed_.kill_at("");
    REQUIRE_MESSAGE(killed.exit_code == 128 + SIGKILL, killed.text);
    time("takeover", words_of("second"));
  }

  const ClusterSize size_;
  e2e::FilledCluster cluster_;
  e2e::Testbed& testbed_ = cluster_.testbed();
  const std::string plan_ = testbed_.plan();
};

void time_commands(unsigned servers_factor, unsigned data_factor, std::chrono::milliseconds delay) {
  static_cast<void>(std::signal(SIGPIPE, SIG_IGN));
  CommandTimer(draw_size(servers_factor, data_factor), delay).time_all();
}

}  // namespace

TEST_CASE("usual-near") {
  time_commands(1, 1, 0ms);
}

TEST_CASE("usual-far") {
  time_commands(1, 1, 30ms);
}

TEST_CASE("data-near") {
  time_commands(1, 10, 0ms);
}

TEST_CASE("data-far") {
  time_commands(1, 10, 30ms);
}

TEST_CASE("servers-near") {
  time_commands(10, 1, 0ms);
}

TEST_CASE("servers-far") {
  time_commands(10, 1, 30ms);
}
