// SPDX-License-Identifier: Apache-2.0

// Compares backup and restore with a sequential client, on three servers. Variables:
// SERIES (default 2.14), MEGABYTES of the large stream (1000), its REPLICAS (1), STREAMS (200), and
// the ROUNDS whose median counts (3).
#include "backup/backup_layout.h"
#include "base/environment.h"
#include "base/text.h"
#include "tests/bench/backup/sequential_client.h"
#include "tests/support/eventually.h"
#include "tests/system/e2e/testbed.h"

#include <ctime>

#include <doctest/doctest.h>
#include <fmt/format.h>
#include <unistd.h>

namespace {

std::string setting(const char* name, const std::string& otherwise) {
  const auto value = base::environment_variable(name);
  return value.empty() ? otherwise : value;
}

constexpr double kMaxMib = 190;  // 200 MB

struct Cost {
  double seconds = 0;
  double cpu_seconds = 0;  // of the client
  double peak_mib = 0;
};

// Earlier writes must not slow down the work.
Cost cost_of(const std::function<void()>& work) {
  ::sync();
  const auto start = std::chrono::steady_clock::now();
  const auto cpu_start = std::clock();
  work();
  return {base::to_seconds(std::chrono::steady_clock::now() - start),
          static_cast<double>(std::clock() - cpu_start) / CLOCKS_PER_SEC};
}

struct Job {
  std::vector<Cost> sequential;
  std::vector<Cost> natsctl;

  void print(const std::string& name, double target) {
    const auto median = [](std::vector<Cost>& costs) {
      std::ranges::sort(costs, {}, &Cost::seconds);
      return costs.at(costs.size() / 2);
    };
    const auto baseline = median(sequential);
    const auto own = median(natsctl);
    const auto peak_mib = std::ranges::max(natsctl, {}, &Cost::peak_mib).peak_mib;
    fmt::print(
        "| {} | {:.2f} s | {:.2f} s | {:.2f} | {:.0f} | {:.2f} s → {:.2f} s | {:.0f} MiB |\n",
        name,
        baseline.seconds,
        own.seconds,
        baseline.seconds / own.seconds,
        target,
        baseline.cpu_seconds,
        own.cpu_seconds,
        peak_mib);
    CHECK_MESSAGE(baseline.seconds / own.seconds >= target, name);
    CHECK_MESSAGE(peak_mib < kMaxMib, name);
  }
};

e2e::TestbedOptions bench_options() {
  e2e::TestbedOptions options;
  options.members = {"A", "B", "D"};
  options.from = options.to = support::Release::real(setting("SERIES", "2.14"));
  options.jetstream = true;
  options.gate_timeout = "5m";
  return options;
}

struct BackupBench {
  BackupBench() : testbed(bench_options()) {
    testbed.up();
    net::ConnectSettings settings;
    settings.servers = base::split(testbed.urls(), ',');
    client.emplace(settings);
  }

  void delete_streams() {
    support::eventually("the streams are deleted", [&] {
      const auto names = client->api("STREAM.NAMES")["streams"].texts();
      for (const auto& name : names)
        client->api("STREAM.DELETE." + name);
      return names.empty();
    });
    testbed.wait_for_stable_meta_group();  // the servers delete their files meanwhile
  }

  Cost cost_of_natsctl(const std::vector<std::string>& words) const {
    std::unique_ptr<e2e::NatsctlProcess> process;
    const auto elapsed = cost_of([&] {
      process = testbed.start_natsctl(words);
      const auto result = process->wait(std::chrono::hours(1));
      REQUIRE_MESSAGE(result.exit_code == 0, result.text);
    });
    return {elapsed.seconds, process->cost().cpu_seconds, process->cost().peak_mib};
  }

  void measure(const std::string& data, double target) {
    const auto plain = testbed.path("sequential");
    const auto backups = testbed.path("backups");
    Job backup;
    Job restore;
    for (auto rounds = std::stoi(setting("ROUNDS", "3")); rounds > 0; --rounds) {
      backup.sequential.push_back(cost_of([&] { bench::back_up_sequentially(*client, plain); }));
      backup.natsctl.push_back(cost_of_natsctl({"backup", testbed.plan(), "--dir", backups}));
      delete_streams();
      restore.sequential.push_back(cost_of([&] { bench::restore_sequentially(*client, plain); }));
      std::filesystem::remove_all(plain);
      delete_streams();
      restore.natsctl.push_back(cost_of_natsctl(
          {"restore", "--yes", testbed.plan(), "--from", backup::find_backups(backups).at(0)}));
      std::filesystem::remove_all(backups);
    }
    fmt::print(
        "| job | sequential | natsctl | speedup | target | client CPU | peak memory |\n"
        "|---|--:|--:|--:|--:|--:|--:|\n");
    backup.print("back up " + data, target);
    restore.print("restore " + data, target);
  }

  e2e::Testbed testbed;
  std::optional<backup_test::AccountClient> client;
};

}  // namespace

TEST_CASE_FIXTURE(BackupBench, "large") {
  constexpr std::size_t kMessageBytes = 10'000;
  const auto megabytes = std::stoull(setting("MEGABYTES", "1000"));
  client->add_stream("LARGE", fmt::format(R"({{"num_replicas":{}}})", setting("REPLICAS", "1")));
  client->fill("LARGE", megabytes * 1'000'000 / kMessageBytes, kMessageBytes);
  measure(fmt::format("one stream of {} MB", megabytes), 1);
}

TEST_CASE_FIXTURE(BackupBench, "small") {
  const auto count = std::stoi(setting("STREAMS", "200"));
  for (int number = 0; number < count; ++number) {
    const auto name = fmt::format("SMALL{}", number);
    client->add_stream(name, R"({"num_replicas":3})");
    client->fill(name, 100, 1000);
  }
  measure(fmt::format("{} streams of 100 kB", count), 2);
}
