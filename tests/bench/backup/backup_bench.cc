// SPDX-License-Identifier: Apache-2.0

// Compares backup and restore with a sequential client, on three servers. Variables:
// SERIES (default 2.14), MEGABYTES of the large stream (1000), its REPLICAS (1), and STREAMS (200).
#include "backup/backup_layout.h"
#include "base/environment.h"
#include "base/text.h"
#include "tests/bench/backup/sequential_client.h"
#include "tests/support/eventually.h"
#include "tests/system/e2e/testbed.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

std::string setting(const char* name, const std::string& otherwise) {
  const auto value = base::environment_variable(name);
  return value.empty() ? otherwise : value;
}

double seconds_of(const std::function<void()>& work) {
  const auto start = std::chrono::steady_clock::now();
  work();
  return base::to_seconds(std::chrono::steady_clock::now() - start);
}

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
  }

  void print_row(const std::string& job, double baseline, const std::vector<std::string>& words) {
    std::unique_ptr<e2e::NatsctlProcess> process;
    const auto own = seconds_of([&] {
      process = testbed.start_natsctl(words);
      const auto result = process->wait(std::chrono::hours(1));
      REQUIRE_MESSAGE(result.exit_code == 0, result.text);
    });
    fmt::print("| {} | {:.2f} s | {:.2f} s | {:.2f} | {:.0f} MiB |\n",
               job,
               baseline,
               own,
               baseline / own,
               process->cost().peak_mib);
  }

  void measure(const std::string& data) {
    fmt::print("| job | sequential | natsctl | speedup | peak memory |\n|---|--:|--:|--:|--:|\n");
    const auto plain = testbed.path("sequential");
    const auto backups = testbed.path("backups");
    print_row("back up " + data,
              seconds_of([&] { bench::back_up_sequentially(*client, plain); }),
              {"backup", testbed.plan(), "--dir", backups});
    delete_streams();
    const auto baseline = seconds_of([&] { bench::restore_sequentially(*client, plain); });
    delete_streams();
    print_row("restore " + data,
              baseline,
              {"restore", "--yes", testbed.plan(), "--from", backup::find_backups(backups).at(0)});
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
  measure(fmt::format("one stream of {} MB", megabytes));
}

TEST_CASE_FIXTURE(BackupBench, "small") {
  const auto count = std::stoi(setting("STREAMS", "200"));
  for (int number = 0; number < count; ++number) {
    const auto name = fmt::format("SMALL{}", number);
    client->add_stream(name, R"({"num_replicas":3})");
    client->fill(name, 100, 1000);
  }
  measure(fmt::format("{} streams of 100 kB", count));
}
