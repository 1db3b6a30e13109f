// SPDX-License-Identifier: Apache-2.0
#include "backup/tar_archive.h"
#include "backup/way_back.h"
#include "base/tar.h"
#include "base/text.h"
#include "tests/support/findings.h"
#include "tests/unit/backup/fixtures.h"

using namespace backup_fixtures;

namespace {

void edit_file(const std::filesystem::path& file, const std::string& from, const std::string& to) {
  const auto text = base::read_or_empty(file);
  REQUIRE(text.contains(from));
  REQUIRE(base::write_file(file, base::replace_all(text, from, to)));
}

// Adds entries to the archive, and removes the manifest, whose checksum would give that away.
void add_without_manifest(const Copy& copy, const std::string& entries) {
  auto plain = copy.plain();
  plain.insert(plain.size() - base::end_of_tar().size(), entries);
  REQUIRE(base::write_file(copy.archive, compressed(plain)));
  std::filesystem::remove(copy.root / "manifest.json");
}

std::string damage_in(const Copy& copy) {
  const auto found = findings::with_id(copy.open().findings, "backup-damaged");
  return found.empty() ? "" : found.front().what;
}

}  // namespace

TEST_SUITE("open backup") {
  TEST_CASE("a released backup opens, and its manifest is written as it was") {
    for (const auto* name : {kTar, kMessages}) {
      const Copy copy(name);
      const auto opened = copy.open();
      CHECK(opened.findings.empty());
      CHECK(opened.streams.at(0).saved.id.path() == "SHOP/ORDERS");
      CHECK(backup::to_json(*opened.manifest).dump_pretty() + "\n" ==
            base::read_or_empty(copy.root / "manifest.json"));
    }
  }

  TEST_CASE("without a manifest, the path and the files tell the same") {
    for (const auto* name : {kTar, kMessages}) {
      const Copy copy(name);
      auto expected = copy.open().streams.at(0).saved;
      expected.id.account_id = expected.version = expected.description_sha256 = "";
      std::filesystem::remove(copy.root / "manifest.json");
      std::filesystem::rename(copy.archive, copy.archive.parent_path() / "stream.arc.s2");
      CHECK((copy.open().streams.at(0).saved == expected));
      CHECK(backup::open_backup(copy.root / "SHOP")->streams.at(0).saved.id.account.empty());
    }
  }

  TEST_CASE("a file that differs from the manifest is damaged") {
    const Copy copy(kTar);
    SUBCASE("the description") {
      edit_file(copy.root / "SHOP/ORDERS/backup.json", "limits", "interest");
      CHECK(damage_in(copy).contains("backup.json does not have the checksum"));
    }
    SUBCASE("the archive") {
      REQUIRE(base::write_file(copy.archive, compressed(copy.plain())));
      CHECK(damage_in(copy).contains("the archive does not have the checksum"));
    }
    SUBCASE("a missing archive") {
      std::filesystem::remove(copy.archive);
      CHECK(support::finds(copy.open().findings, "backup-damaged", "SHOP/ORDERS"));
    }
  }

  TEST_CASE("a manifest that is newer, foreign or names an impossible stream is refused") {
    const auto error_after = [](const std::string& from, const std::string& to) {
      const Copy copy(kTar);
      edit_file(copy.root / "manifest.json", from, to);
      return error_of(backup::open_backup(copy.root));
    };
    CHECK(error_after(R"("format": 1)", R"("format": 2)").contains("upgrade natsctl"));
    CHECK(error_after(R"("format": 1)", R"("version": 1)").contains("not the manifest"));
    CHECK(error_after(R"("ORDERS")", R"("../ORDERS")").contains("not a valid stream"));
    CHECK(backup::StreamId{"", "..", "", "S"}.directory_in("b") == "b/%2E./S");
  }

  TEST_CASE("a directory that is not one backup gets a remedy") {
    const Copy copy(kTar);
    CHECK(error_of(backup::open_backup(copy.dir.path())).contains("such as the newest"));
    CHECK(error_of(backup::open_backup(copy.root / "SHOP")).contains("a part of a backup"));
    CHECK(error_of(backup::open_backup(support::TempDir().path())).contains("not a backup"));
    CHECK(error_of(backup::open_backup(copy.root, {.accounts = {"APP"}})).contains("SHOP/ORDERS"));
  }

  TEST_CASE("an interrupted backup is a risk") {
    const Copy copy(kTar);
    edit_file(copy.root / "manifest.json", R"("finished": true)", R"("finished": false)");
    CHECK(support::finds(copy.open().findings, "backup-unfinished"));
  }

  TEST_CASE("a consumer that is ahead of the archive is a risk") {
    const Copy copy(kTar);
    add_without_manifest(copy, backup::consumer_state_entry("READER", {6, 6}));
    CHECK(support::finds(copy.open().findings, "saved-consumer-ahead", "SHOP/ORDERS/READER"));
  }

  TEST_CASE("a consumer may deliver anywhere but to the server's APIs") {
    const auto damage_with = [](const std::string& key, const std::string& subject) {
      const Copy copy(kTar);
      const auto info =
          base::Json::object({{"name", "PUSH"}, {"config", base::Json::object({{key, subject}})}});
      add_without_manifest(copy, backup::consumer_config_entries("ORDERS", info));
      return damage_in(copy);
    };
    CHECK(damage_with("deliver_subject", "orders.new").empty());
    CHECK(damage_with("deliver_subject", "$JS.API.STREAM.PURGE.X").contains("would send requests"));
    CHECK(damage_with("Deliver_Subject", "$JS.API.STREAM.PURGE.X").contains("is damaged"));
  }
}

TEST_SUITE("way back") {
  TEST_CASE("a change says what it makes impossible") {
    using backup::describe_limits;
    CHECK(describe_limits({{"2.14.5"}, "2.14.11", true}).empty());
    CHECK(describe_limits({{"2.14.11", "2.15.4"}, "2.15.4", true}) ==
          "a backup that is taken afterwards cannot be restored on 2.14.11");
    CHECK(describe_limits({{"2.15.4"}, "2.14.11", true}) ==
          "this backup cannot be restored on 2.14.11");
    backup::VersionChange final{{"2.9.10"}, "2.10.27", false, false, {{.id = "no-rollback"}}};
    CHECK(describe_limits(final).starts_with("a rollback will be impossible; to take a backup"));
    final.has_begun = true;
    CHECK(describe_limits(final) == "a rollback is impossible");
  }
}
