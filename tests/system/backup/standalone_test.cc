// SPDX-License-Identifier: Apache-2.0

// The guards of backup and restore, on servers without a cluster.
#include "backup/backup_layout.h"
#include "base/files.h"
#include "run/exit_code.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/system/backup/account_client.h"
#include "tests/system/backup/kill_when.h"
#include "tests/system/e2e/testbed.h"

#include <fstream>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

namespace fs = std::filesystem;

// A server with an empty store, and a client of it.
struct Standalone {
  explicit Standalone(const std::string& series)
      : server({.release = support::Release::real(series),
                .config = fmt::format("jetstream {{ store_dir: \"{}\" }}", store.path().string()),
                .monitored = true}),
        client(settings()) {}

  net::ConnectSettings settings() const {
    net::ConnectSettings result;
    result.servers = {fmt::format("nats://127.0.0.1:{}", server.port())};
    return result;
  }

  std::string url() const { return fmt::format("http://127.0.0.1:{}", server.monitor_port()); }

  std::uint64_t messages(const std::string& stream) {
    return client.api("STREAM.INFO." + stream)["state"]["messages"].unsigned_integer();
  }

  std::uint64_t streams() { return client.api("INFO")["streams"].unsigned_integer(); }

  support::TempDir store;
  support::ServerProcess server;
  backup_test::AccountClient client;
};

struct Operator {
  e2e::CommandOutput expect(int exit_code, const std::vector<std::string>& words) const {
    auto result = testbed.natsctl(words);
    REQUIRE_MESSAGE(result.exit_code == exit_code, result.text);
    return result;
  }

  std::vector<std::string> back_up(const Standalone& from,
                                   std::vector<std::string> more = {}) const {
    more.insert(more.begin(), {"backup", from.url(), "--dir", testbed.path("backups")});
    return more;
  }

  std::vector<std::string> restore(const Standalone& to, std::vector<std::string> more = {}) const {
    more.insert(more.begin(), {"restore", "--yes", to.url(), "--from", newest()});
    return more;
  }

  fs::path newest() const { return backup::find_backups(testbed.path("backups")).at(0); }

  // Only runs natsctl, and starts no server.
  e2e::Testbed testbed{
      {.from = support::Release::real("2.10"), .to = support::Release::real("2.10")}};
};

void add_orders_and_logs(Standalone& site) {
  for (const auto* stream : {"ORDERS", "LOGS"}) {
    site.client.add_stream(stream);
    site.client.fill(stream, 50, 100);
  }
  site.client.add_consumer("ORDERS", "READER");
  REQUIRE(site.client.work("ORDERS", "READER") == 1);
}

}  // namespace

TEST_SUITE("backup: standalone") {
  TEST_CASE_FIXTURE(Operator, "a memory stream that is left out fails the backup unless accepted") {
    Standalone site("2.10");
    add_orders_and_logs(site);
    site.client.add_stream("CACHE", R"({"storage":"memory"})");
    const auto incomplete = expect(run::kRefused, back_up(site));
    CHECK_MESSAGE(support::finds(incomplete.text, "not-backed-up", "$G/CACHE"), incomplete.text);
    const auto manifest = backup::read_manifest(newest());
    REQUIRE(manifest);
    CHECK(manifest->streams.size() == 2);
    CHECK(support::finds(manifest->left_out, "not-backed-up", "$G/CACHE"));
    for (const auto& entry : fs::recursive_directory_iterator(testbed.path("backups")))
      CHECK((entry.status().permissions() & ~fs::perms::owner_all) == fs::perms::none);

    expect(0, back_up(site, {"--accept", "not-backed-up:CACHE"}));
    CHECK(expect(0, back_up(site, {"--streams", "LOGS"})).has("1 stream and 0 consumers"));
    CHECK(expect(run::kUsageError, back_up(site, {"--streams", "LOG"})).has("matches no stream"));
  }

  TEST_CASE_FIXTURE(Operator, "a message that is damaged in the store fails the backup") {
    Standalone site("2.10");
    add_orders_and_logs(site);
    site.client.publish("LOGS.last", "the original text");
    const auto block = site.store / "jetstream/$G/streams/LOGS/msgs/1.blk";
    support::eventually("it is stored",
                        [&] { return base::read_or_empty(block).contains("text"); });
    std::fstream(block).seekp(static_cast<int>(base::read_or_empty(block).find("original"))) << "X";
    const auto failed = expect(run::kRefused, back_up(site));
    CHECK_MESSAGE(support::finds(failed.text, "backup-failed", "$G/LOGS"), failed.text);
    CHECK(failed.has("message 51 has a wrong checksum"));
    CHECK_FALSE(fs::exists(newest() / "$G/LOGS"));
  }

  TEST_CASE_FIXTURE(Operator, "slow: a key that every snapshot of 2.15 misses fails the backup") {
    Standalone site("newest");
    site.client.add_stream("BUCKET", R"({"allow_rollup_hdrs":true})");
    site.client.fill("BUCKET", 2000, 10'000);
    std::jthread writer([&](const std::stop_token& stop) {
      auto& connection = site.client.connection();
      while (!stop.stop_requested() &&
             connection.publish("BUCKET.hot", "value", "", {{"Nats-Rollup", "sub"}}))
        std::this_thread::sleep_for(std::chrono::milliseconds(1));
    });
    const auto failed = expect(run::kRefused, back_up(site));
    CHECK_MESSAGE(failed.has("updated during the snapshot (BUCKET.hot)"), failed.text);
    writer = {};
    expect(0, back_up(site));
  }

  TEST_CASE_FIXTURE(Operator, "the trial restore leaves nothing behind") {
    for (const auto* series : {"2.10", "newest"}) {
      Standalone site(series);
      add_orders_and_logs(site);
      const auto binary = support::Release::real(series).binary;
      CHECK(
          expect(0, back_up(site, {"--trial-restore", "--binary", binary})).has("restore passed"));
      CHECK_FALSE(fs::exists(newest() / ".trial"));
    }
    Standalone site("newest");
    add_orders_and_logs(site);
    const auto older = support::Release::real("2.10").binary;
    const auto failed =
        expect(run::kRefused, back_up(site, {"--trial-restore", "--binary", older}));
    CHECK_MESSAGE(support::finds(failed.text, "trial-restore-failed", "$G/LOGS"), failed.text);
  }

  TEST_CASE_FIXTURE(Operator, "a damaged or too new backup changes nothing") {
    Standalone site("newest");
    add_orders_and_logs(site);
    expect(0, back_up(site));
    Standalone older("2.10");
    CHECK(support::finds(expect(run::kRefused, restore(older)).text, "backup-incompatible"));
    CHECK(older.streams() == 0);

    Standalone empty("newest");
    const auto archive = newest() / "$G/ORDERS/stream.tar.s2";
    fs::resize_file(archive, fs::file_size(archive) - 1);
    CHECK(
        support::finds(expect(run::kRefused, restore(empty)).text, "backup-damaged", "$G/ORDERS"));
    CHECK(empty.streams() == 0);
    expect(0, restore(empty, {"--streams", "LOGS"}));
    CHECK(empty.messages("LOGS") == 50);
  }

  TEST_CASE_FIXTURE(Operator, "a restore keeps a stream that an application has created again") {
    Standalone site("2.10");
    add_orders_and_logs(site);
    expect(0, back_up(site));
    Standalone rebuilt("2.10");
    rebuilt.client.add_stream("LOGS");
    rebuilt.client.fill("LOGS", 60, 10);
    CHECK(support::finds(expect(run::kRefused, restore(rebuilt)).text, "stream-exists", "$G/LOGS"));
    CHECK(rebuilt.streams() == 1);
    expect(0, restore(rebuilt, {"--accept", "stream-exists"}));
    CHECK(rebuilt.messages("LOGS") == 60);
    CHECK(rebuilt.messages("ORDERS") == 50);
  }

  TEST_CASE_FIXTURE(Operator, "a backup of 2.9 without a manifest is restored") {
    Standalone site("2.9");
    add_orders_and_logs(site);
    expect(0, back_up(site));
    Standalone empty("2.10");
    const auto command = restore(empty);
    REQUIRE(fs::remove(newest() / "manifest.json"));
    CHECK(expect(0, command).has("restored and verified 2 streams and 1 consumer"));
    CHECK(empty.client.work("ORDERS", "READER") == 2);
  }

  TEST_CASE_FIXTURE(Operator, "a restore that was killed finishes when it is repeated") {
    constexpr std::uint64_t kMessages = 8000;
    Standalone site("newest");
    site.client.add_stream("LARGE");
    site.client.fill("LARGE", kMessages, 8000);
    expect(0, back_up(site));

    Standalone empty("newest");
    backup_test::kill_when(*testbed.start_natsctl(restore(empty)),
                           [&] { return empty.streams() > 0 && empty.messages("LARGE") > 0; });
    REQUIRE(empty.messages("LARGE") < kMessages);

    const auto elsewhere = restore(empty, {"--state-dir", testbed.path("another-laptop")});
    CHECK(support::finds(expect(run::kRefused, elsewhere).text, "stream-exists"));
    SUBCASE("unless an application has used the stream") {
      support::eventually("the server gives up the upload",
                          [&] { return empty.client.publish("LARGE.new", "keep me") > 0; });
      const auto messages = empty.messages("LARGE");
      CHECK(support::finds(expect(run::kRefused, restore(empty)).text, "stream-exists"));
      expect(0, restore(empty, {"--accept", "stream-exists"}));
      CHECK(empty.messages("LARGE") == messages);
    }
    SUBCASE("with all messages and its subjects") {
      CHECK(expect(0, restore(empty)).has("left by an interrupted restore"));
      CHECK(empty.client.publish("LARGE.new", "next") == kMessages + 1);
    }
  }
}
