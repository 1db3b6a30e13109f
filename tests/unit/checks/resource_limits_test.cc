// SPDX-License-Identifier: Apache-2.0
#include "checks/resource_limits.h"

#include "tests/support/findings.h"
#include "tests/support/server_config.h"

#include <doctest/doctest.h>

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
    jsz.config.max_storage = 150 * kMegabyte;
    jsz.config.max_memory = kMegabyte;
  }

  findings::Findings check() {
    cluster::Snapshot now;
    auto& sample = now.nodes["A"];
    sample.varz = varz;
    sample.jetstream =
        std::make_shared<cluster::JetStreamSample>(cluster::JetStreamSample{{}, {}, jsz});
    return checks::check_resource_limits({.plan = plan,
                                          .node = plan.nodes[0],
                                          .config = support::server_config(config),
                                          .now = now,
                                          .sample = sample,
                                          .resources = resources,
                                          .release = release});
  }

  // Returns whether a storage limit is too low, and this setting would suffice.
  bool advises(const std::string& setting) {
    return std::ranges::any_of(findings::with_id(check(), "storage-limit"), [&](const auto& found) {
      return found.remedy.find(setting) != std::string::npos;
    });
  }
};

}  // namespace

TEST_SUITE("checks: resource limits") {
  TEST_CASE("without max_file_store each release derives the limit from the free disk space") {
    NextStartFixture fixture;
    CHECK(fixture.advises("max_file_store: 150000000"));
    fixture.release = {2, 14, 5};  // restores the stream, but accepts no new one
    CHECK(support::problem_ids(fixture.check()).size() == 1);
    CHECK(support::finds(fixture.check(), "storage-overcommitted", "A"));
    fixture.resources.free_bytes = 70 * kMegabyte;
    CHECK(support::problem_ids(fixture.check()) == support::Ids{"storage-limit"});
    fixture.release = {2, 15, 1};  // counts its stored data as free space
    CHECK(support::problem_ids(fixture.check()).size() == 1);
    CHECK(support::finds(fixture.check(), "storage-overcommitted", "A"));
    fixture.resources.free_bytes = 200 * kMegabyte;
    CHECK(fixture.check().empty());
    fixture.config = "jetstream { store_dir: /data, max_file_store: 150000000 }";
    fixture.release = {2, 9, 10};
    fixture.resources.free_bytes = 50 * kMegabyte;
    CHECK(fixture.check().empty());
    fixture.resources.free_bytes = kMegabyte;
    CHECK(support::problem_ids(fixture.check()) == support::Ids{"disk-full"});
  }

  TEST_CASE("limits of accounts and of memory count as reserved") {
    NextStartFixture fixture;
    fixture.resources.free_bytes = 1000 * kMegabyte;
    fixture.config =
        "jetstream { store_dir: /data }\n"
        "accounts { APP { jetstream { max_file: 2000000000 } } }";
    CHECK(fixture.advises("max_file_store: 2000000000"));
    fixture.varz.cluster.cluster_port = 6222;  // other servers may store the streams
    CHECK(fixture.check().empty());
    fixture.jsz.account_details[0].name = "APP";
    fixture.config = "jetstream: enabled\naccounts { APP { jetstream { max_file: 1000 } } }";
    CHECK(fixture.advises("max_file: 140000000"));
    fixture.config = "jetstream { max_mem: 2000000 }";
    fixture.jsz.account_details[0].stream_detail = {stream("CACHE", "memory", 3 * kMegabyte)};
    CHECK(fixture.advises("max_memory_store: 3000000"));
  }

  TEST_CASE("an account limit below what its streams hold is refused") {
    NextStartFixture fixture;
    fixture.resources.free_bytes = 1000 * kMegabyte;
    fixture.jsz.account_details = {{.name = "APP", .memory = 2000, .storage = 3000}};
    fixture.config =
        "jetstream: enabled\naccounts { APP { jetstream { max_file: 3000, max_mem: 2000 } } }";
    CHECK(fixture.check().empty());
    fixture.config =
        "jetstream: enabled\naccounts { APP { jetstream { max_file: 1000, max_mem: 1000 } } }";
    CHECK(fixture.advises("max_file: 6000"));
    CHECK(fixture.advises("max_memory: 4000"));
  }

  TEST_CASE("encrypted streams without a key in the config are an error") {
    NextStartFixture fixture;
    fixture.resources.free_bytes = 1000 * kMegabyte;
    fixture.resources.has_encrypted_streams = true;
    CHECK(support::problem_ids(fixture.check()) == support::Ids{"wrong-store-key"});
    fixture.config = "jetstream { store_dir: /data, ek: secret }";
    CHECK(fixture.check().empty());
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
}
