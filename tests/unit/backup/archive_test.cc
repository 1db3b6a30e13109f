// SPDX-License-Identifier: Apache-2.0
#include "backup/comparison.h"
#include "backup/tar_archive.h"
#include "base/tar.h"
#include "base/text.h"
#include "tests/unit/backup/fixtures.h"

using namespace backup_fixtures;

namespace {

// Returns the tar archive of the fixture with further entries.
std::string with_entries(const std::string& entries) {
  auto plain = Copy(kTar).plain();
  plain.insert(plain.size() - base::end_of_tar().size(), entries);
  return compressed(plain);
}

base::Json consumer_info(const std::string& name, int floor, const std::string& config = "{}") {
  const auto pair = base::Json::object({{"consumer_seq", floor}, {"stream_seq", floor}});
  auto full_config = *base::Json::parse(config);
  full_config.set("durable_name", name);
  return base::Json::object(
      {{"name", name}, {"config", full_config}, {"ack_floor", pair}, {"delivered", pair}});
}

}  // namespace

TEST_SUITE("archive") {
  TEST_CASE("both formats tell their messages and consumers, however the input is split") {
    for (const auto* name : {kTar, kMessages}) {
      const Copy copy(name);
      const auto contents = scan(in_pieces(base::read_or_empty(copy.archive)));
      REQUIRE_MESSAGE(contents, error_of(contents));
      CHECK(contents->messages == 4);
      CHECK(contents->last_seq == 5);
      CHECK(contents->consumers.at("READER").ack_floor.consumer_seq == 1);
      CHECK(contents->checksum.digest.hex() == copy.open().streams.at(0).saved.archive_sha256);
    }
  }

  TEST_CASE("an archive that is cut anywhere, or continues after its end, is refused") {
    for (const auto* name : {kTar, kMessages}) {
      const auto plain = Copy(name).plain();
      for (std::size_t size = 0; size < plain.size(); size += 1 + plain.size() / 97)
        CHECK_FALSE(scan(in_pieces(compressed(plain.substr(0, size)))));
      CHECK(error_of(scan(in_pieces(compressed(plain + "x")))).contains("data follows"));
    }
  }

  TEST_CASE("a message that was damaged before the snapshot is found by its checksum") {
    const auto damaged = base::replace_all(Copy(kTar).plain(), "order 4", "order 9");
    CHECK(
        error_of(scan(in_pieces(compressed(damaged)))).contains("message 4 has a wrong checksum"));
  }

  TEST_CASE("the archive of a different stream is refused") {
    CHECK(error_of(scan(in_pieces(with_entries("")), "LOGS")).contains("not contain stream LOGS"));
  }

  TEST_CASE("an entry that no server writes is refused") {
    const auto long_escape = "msgs/" + std::string(100, 'a') + "/../../../x";
    for (const std::string& name :
         std::vector<std::string>{"../x", "/etc/x", "msgs/..", "obs/../meta.inf", long_escape}) {
      const auto archive = with_entries(base::tar_entry({.name = name, .text = "x"}));
      CHECK_MESSAGE(error_of(scan(in_pieces(archive))).contains("unexpected entry"), name);
    }
    const auto link = base::tar_entry({.name = "msgs/index.db", .text = "", .link = "other"});
    CHECK(error_of(scan(in_pieces(with_entries(link)))).contains("unexpected entry"));
  }

  TEST_CASE("an error that the server has written into the archive is reported") {
    const auto archive = with_entries(base::tar_entry({.name = "errors.txt", .text = "bad block"}));
    CHECK(error_of(scan(in_pieces(archive))) == "the server reports: bad block");
  }

  TEST_CASE("a patched consumer inherits the replica count of its stream") {
    for (const auto* name : {kTar, kMessages}) {
      const auto archive = base::read_or_empty(Copy(name).archive);
      const auto before = scan(in_pieces(archive))->consumers.at("READER");
      REQUIRE(before.replicas == 1);
      backup::ArchiveInput input(in_pieces(archive));
      const auto after = scan(backup::read_with_patches(input, before.inherit_replicas));
      REQUIRE_MESSAGE(after, error_of(after));
      CHECK(after->consumers.at("READER").replicas == 0);
      CHECK(after->messages == 4);
    }
  }
}

TEST_SUITE("comparison") {
  TEST_CASE("an archive may be missing only as many messages as the stream has removed") {
    const nats::StreamState before{.messages = 10, .first_seq = 1, .last_seq = 10};
    const backup::ArchiveContents archive{.messages = 8};
    CHECK(*backup::compare_messages(archive, before, {.messages = 13, .last_seq = 15}) == 8);
    CHECK(error_of(backup::compare_messages(archive, before, {.messages = 14, .last_seq = 15})) ==
          "the archive has 8 of the 9 messages up to sequence 10");
    CHECK_FALSE(backup::compare_messages(archive, before, {}));
  }

  TEST_CASE("a subject stays open until the archive has it") {
    backup::SubjectChecklist subjects;
    for (const auto* subject : {"a", "b", "a"})
      subjects.expect(subject);
    subjects.begin_checking();
    for (const auto* subject : {"a", "a", "new"})
      subjects.check_off(subject);
    CHECK(subjects.has_open_subjects());
    CHECK(subjects.is_open("b"));
    CHECK_FALSE(subjects.is_open("a"));
    CHECK_FALSE(subjects.is_open("other"));
    subjects.check_off("b");
    CHECK_FALSE(subjects.has_open_subjects());
  }

  TEST_CASE("a consumer that is missing or behind fails the snapshot") {
    auto archive = *scan(in_pieces(base::read_or_empty(Copy(kMessages).archive)));
    const auto compare = [&](const base::Json& info) {
      return error_of(backup::compare_consumers(archive, "ORDERS", {.infos = {info}}));
    };
    CHECK(compare(consumer_info("READER", 1)).empty());
    CHECK(compare(consumer_info("READER", 4)).contains("old ack floor of consumer READER"));
    CHECK(compare(consumer_info("OTHER", 0)).contains("missing consumer OTHER"));
  }

  TEST_CASE("a tar archive gets the consumers of other servers, and none that is ahead of it") {
    const auto ahead = backup::consumer_state_entry("READER", {300, 300});
    auto archive = *scan(in_pieces(with_entries(ahead)));
    const backup::ConsumerList live{
        .infos = {consumer_info("FAR", 3), consumer_info("CACHED", 3, R"({"mem_storage":true})")},
        .silent = {"READER", "DOWN"}};
    const auto result = backup::compare_consumers(archive, "ORDERS", live);
    REQUIRE(result);
    CHECK(result->in_memory == std::vector<std::string>{"CACHED"});
    CHECK(result->silent == std::vector<std::string>{"DOWN"});

    const auto amended = scan(in_pieces(with_entries(ahead + result->added_entries)));
    REQUIRE(amended);
    CHECK(backup::durable_ack_floors(*amended) == backup::durable_ack_floors(archive));
    CHECK(amended->consumers.at("FAR").ack_floor.stream_seq == 3);
    CHECK(amended->consumers.at("READER").delivered.stream_seq == 5);
  }
}
