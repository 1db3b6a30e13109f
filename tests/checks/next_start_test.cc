// SPDX-License-Identifier: Apache-2.0
#include "checks/next_start.h"

#include "config/server_settings.h"
#include "nats/config_parser.h"
#include "tests/support/fake_cluster.h"

#include <doctest/doctest.h>

using checks::Finding;
using checks::Severity;

namespace {

constexpr std::uint64_t kMegabyte = 1000 * 1000;

nats::StreamDetail stream(const std::string& name,
                          const std::string& storage,
                          std::uint64_t max_bytes) {
  nats::StreamDetail detail{.name = name};
  detail.config.storage = storage;
  detail.config.num_replicas = 1;
  detail.config.max_bytes = static_cast<std::int64_t>(max_bytes);
  return detail;
}

// Server A stores 60 MB of a stream that reserves 140 MB, on a disk with 100 MB left.
struct NextStartFixture {
  plan::Plan plan;
  std::string config = "jetstream { store_dir: /data }";
  nats::Jsz jsz;
  nats::Varz varz;
  platform::Resources resources;
  nats::Version release{2, 10, 27};

  NextStartFixture() {
    plan.nodes.emplace_back().name = "A";
    resources.free_bytes = 100 * kMegabyte;
    jsz.storage = 60 * kMegabyte;
    jsz.account_details = {
        {.name = "$G", .stream_detail = {stream("LOGS", "file", 140 * kMegabyte)}}};
    varz.jetstream = base::Json::object(
        {{"config",
          base::Json::object({{"max_storage", 150 * kMegabyte}, {"max_memory", kMegabyte}})}});
  }

  std::string findings() {
    cluster::Snapshot now;
    auto& sample = now.nodes["A"];
    sample.varz = varz;
    sample.jetstream =
        std::make_shared<cluster::JetStreamSample>(cluster::JetStreamSample{{}, {}, jsz});
    const auto parsed = nats::parse_config(config, "a.conf");
    REQUIRE(parsed);
    std::string text;
    for (const auto& finding : checks::check_next_start({.plan = plan,
                               .node = plan.nodes[0],
                               .config = *parsed,
                               .now = now,
                               .sample = sample,
                               .resources = resources,
                               .release = release})) {
      text += finding.severity == Severity::error     ? "error "
              : finding.severity == Severity::warning ? "warning "
                                                      : "note ";
      text += finding.sentence() + "\n";
    }
    return text;
  }

  bool finds(const std::string& part) {
    const auto text = findings();
    CAPTURE(text);
    CHECK(text.find(part) != std::string::npos);
    return text.find(part) != std::string::npos;
  }
};

}  // namespace

TEST_SUITE("actions: next start") {
  TEST_CASE("without max_file_store each release derives the limit from the free disk space") {
    NextStartFixture fixture;
    fixture.finds("error A: the next start will not recover all streams: without");
    fixture.finds("$G/LOGS reserve 133.5 MiB");
    fixture.finds("set jetstream { max_file_store: 150000000 } in its config");
    fixture.release = {2, 14, 5};  // restores the stream, but accepts no new one
    fixture.finds("warning A: streams cannot be created or updated there after the next start");
    fixture.resources.free_bytes = 70 * kMegabyte;
    fixture.finds("error A: its streams will reject messages after the next start");
    fixture.release = {2, 15, 1};  // counts its stored data as free space
    fixture.finds("warning A: streams cannot be created");
    fixture.resources.free_bytes = 200 * kMegabyte;
    CHECK(fixture.findings() == "");
    fixture.config = "jetstream { store_dir: /data, max_file_store: 150000000 }";
    fixture.release = {2, 9, 10};
    fixture.resources.free_bytes = 50 * kMegabyte;
    CHECK(fixture.findings() == "");
    fixture.resources.free_bytes = kMegabyte;
    fixture.finds("error A: 976.6 KiB free on the disk of its JetStream store");
  }

  TEST_CASE("limits of accounts and of memory count as reserved") {
    NextStartFixture fixture;
    fixture.resources.free_bytes = 1000 * kMegabyte;
    fixture.config =
        "jetstream { store_dir: /data }\n"
        "accounts { APP { jetstream { max_file: 2000000000 } } }";
    fixture.finds(
        "error A: the next start will fail: the file storage limits of its accounts add up to 1.9 "
        "GiB");
    fixture.varz.cluster.cluster_port = 6222;  // other servers may store the streams
    CHECK(fixture.findings() == "");
    fixture.jsz.account_details[0].name = "APP";
    fixture.config = "jetstream: enabled\naccounts { APP { jetstream { max_file: 1000 } } }";
    fixture.finds("error A: the next start will not recover all streams of account APP");
    fixture.config = "jetstream { max_mem: 2000000 }";
    fixture.jsz.account_details[0].stream_detail = {stream("CACHE", "memory", 3 * kMegabyte)};
    fixture.finds("APP/CACHE reserve");
    fixture.finds("set jetstream { max_memory_store: 3000000 } in its config");
  }

  TEST_CASE("an account limit below what its streams hold is refused") {
    NextStartFixture fixture;
    fixture.resources.free_bytes = 1000 * kMegabyte;
    fixture.jsz.account_details = {{.name = "APP", .memory = 2000, .storage = 3000}};
    fixture.config =
        "jetstream: enabled\naccounts { APP { jetstream { max_file: 3000, max_mem: 2000 } } }";
    CHECK(fixture.findings() == "");
    fixture.config =
        "jetstream: enabled\naccounts { APP { jetstream { max_file: 1000, max_mem: 1000 } } }";
    fixture.finds("error A: the streams of account APP will reject messages");
    fixture.finds("max_file: 6000");
    fixture.finds("max_memory: 4000");
  }

  TEST_CASE("encrypted streams without a key in the config are refused unless that is accepted") {
    NextStartFixture fixture;
    fixture.resources.free_bytes = 1000 * kMegabyte;
    fixture.resources.has_encrypted_streams = true;
    fixture.finds("error A: the next start cannot read its streams");
    fixture.finds("policy.accept_config_changes: [jetstream.key]");
    fixture.plan.policy.accept_config_changes = {"jetstream.key"};
    fixture.finds("warning A: the next start cannot read its streams");
    fixture.config = "jetstream { store_dir: /data, key: secret }";
    CHECK(fixture.findings() == "");
  }

  TEST_CASE("process resources are read, including unlimited ones") {
    const auto reported = platform::read_resources(
        "free 100\nshared 1\nmax-files 1024\nfiles 12\nmemory max\nmemory 5000\nmemory 4000\n");
    CHECK(*reported.free_bytes == 102'400);
    CHECK(reported.shares_disk);
    CHECK(*reported.open_files == 12);
    CHECK(*reported.max_open_files == 1024);
    CHECK(*reported.max_memory == 4000);
    CHECK_FALSE(platform::read_resources("memory max\n").max_memory);
    CHECK_FALSE(platform::read_resources("sh: not found\n").free_bytes);
  }

  TEST_CASE("naming a cluster whose name was generated, as check suggests, is no change") {
    cluster::Sample sample;
    auto& cluster = sample.varz.emplace().cluster;
    cluster.cluster_port = 6222;
    cluster.name = "shop";
    CHECK(config::settings_of(sample).contains("cluster.name"));
    cluster.name = "GDlTqGGtTMP9XC8T38nCkq";
    CHECK_FALSE(config::settings_of(sample).contains("cluster.name"));
  }

  TEST_CASE("/varz shows the advertised client address if there is one") {
    const auto listen = [](const std::string& config) {
      const auto parsed = nats::parse_config(config, "a.conf");
      REQUIRE(parsed);
      return config::settings_in(*parsed).at("listen");
    };
    CHECK(listen("port: 4333") == "0.0.0.0:4333");
    CHECK(listen("listen: \"127.0.0.1:4333\"") == "127.0.0.1:4333");
    CHECK(listen("port: 4333, client_advertise: \"10.0.0.1:14222\"") == "10.0.0.1:14222");
    CHECK(listen("port: 4333, client_advertise: \"10.0.0.1\"") == "10.0.0.1:4333");
  }
}
