// SPDX-License-Identifier: Apache-2.0
#include "platform/host/host_record_store.h"

#include "base/files.h"
#include "base/process.h"
#include "platform/local_records.h"
#include "tests/skip.h"
#include "tests/support/ports.h"
#include "tests/support/temp_dir.h"

#include <thread>

#include <arpa/inet.h>
#include <doctest/doctest.h>
#include <fmt/core.h>
#include <grp.h>
#include <sys/fsuid.h>
#include <sys/wait.h>
#include <unistd.h>

namespace {

namespace fs = std::filesystem;

constexpr uid_t kRecordOwner = 4711;
constexpr uid_t kRecordStranger = 4712;

// Evaluates a condition in a process of that user and group.
bool holds_for(uid_t user, gid_t group, const std::function<bool()>& condition) {
  const auto child = ::fork();
  if (child == 0) {
    const bool is_user =
        ::setgroups(0, nullptr) == 0 && ::setgid(group) == 0 && ::setuid(user) == 0;
    ::_exit(is_user && condition() ? 0 : 1);
  }
  int status = 1;
  return ::waitpid(child, &status, 0) == child && status == 0;
}

bool overwrite_record(platform::RecordStore& store, const std::string& text) {
  const auto before = store.read();
  if (!before) return false;
  const auto revision = store.replace(before->revision, text);
  return revision && revision->has_value();
}

std::string text_in(platform::RecordStore& store) {
  const auto record = store.read();
  return record ? record->text : "error: " + record.error().what;
}

// A listening socket stands for the server. Each access is that of a new natsctl.
struct RecordedServer {
  plan::Node node{.client = {"127.0.0.1", support::free_port()}};
  base::Descriptor socket{-1};

  void start(uid_t user, const char* host = "127.0.0.1") {
    ::setfsuid(user);
    socket = base::Descriptor(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    ::setfsuid(::geteuid());
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(static_cast<std::uint16_t>(node.client.port));
    ::inet_pton(AF_INET, host, &address.sin_addr);
    REQUIRE(::bind(socket.get(), reinterpret_cast<sockaddr*>(&address), sizeof address) == 0);
    REQUIRE(::listen(socket.get(), 1) == 0);
  }

  auto store() const { return platform::make_process_record_store(node); }

  std::string text() const { return text_in(*store()); }

  bool write(const std::string& text) const { return overwrite_record(*store(), text); }

  auto directories() const { return platform::local_record_directories(node.client.port); }
};

}  // namespace

TEST_SUITE("platform: the record on a host") {
  TEST_CASE("the history is separate from the run record, and exempt from the aging of /var/tmp") {
    const RecordedServer server;
    const auto history =
        platform::make_process_record_store(server.node, platform::Document::history);
    REQUIRE(overwrite_record(*history, "past"));
    CHECK(server.text() == "");
    REQUIRE(server.write("present"));
    REQUIRE(server.write(""));
    CHECK(server.directories().empty());
    CHECK(text_in(*history) == "past");

    const auto sticky = base::run_command(
        {{"sh",
          "-c",
          fmt::format("test -k /var/tmp/natsctl.history-{}@*/record", server.node.client.port)}});
    CHECK((sticky && sticky->ok()));
    platform::remove_local_records(server.node.client.port);
    CHECK(text_in(*history) == "");
  }

  TEST_CASE("concurrent writers of a record lose no change, and its removal leaves nothing") {
    const RecordedServer server;
    const auto append_three_lines = [&] {
      const auto store = server.store();
      for (int appended = 0; appended < 3;) {
        const auto record = store->read();
        if (!record) return;
        const auto revision = store->replace(record->revision, record->text + "\n");
        if (!revision) return;
        if (revision->has_value()) ++appended;
      }
    };
    std::vector<std::jthread> writers;
    for (int i = 0; i < 3; ++i)
      writers.emplace_back(append_three_lines);
    writers.clear();
    CHECK(server.text() == std::string(9, '\n'));
    REQUIRE(server.write(""));
    CHECK(server.directories().empty());
  }

  TEST_CASE("a record belongs to the server, not to its port or its address in the plan") {
    RecordedServer first;
    RecordedServer second{.node = {.client = {"127.0.0.2", first.node.client.port}}};
    SUBCASE("two servers") {
      first.start(::geteuid());
      REQUIRE(first.write("first"));
      CHECK(second.text() == "");
      REQUIRE(second.write("second"));
      CHECK(first.text() == "first");
    }
    SUBCASE("one server") {
      first.start(::geteuid(), "0.0.0.0");
      REQUIRE(first.write("first"));
      first.socket.reset();
      CHECK(second.text() == "first");
    }
  }

  TEST_CASE("root and the server user share a record without allowing privilege escalation") {
    if (::geteuid() != 0) return support::skip("only root may act as other users");
    RecordedServer server;
    server.start(kRecordOwner);
    const auto as_owner = [](const auto& work) {
      return holds_for(kRecordOwner, kRecordOwner, work);
    };
    const auto forge = [&] {
      return holds_for(kRecordStranger, kRecordStranger, [&] { return server.write("forged"); });
    };
    SUBCASE("each goes on from the other, whatever a stranger writes") {
      REQUIRE(forge());
      CHECK(server.text() == "");
      REQUIRE(server.write("root"));
      REQUIRE(forge());
      CHECK(as_owner([&] { return server.text() == "root" && server.write("owner"); }));
      CHECK(server.text() == "owner");
      CHECK(as_owner([&] { return server.write(""); }));
      CHECK(server.directories().size() == 1);  // the stranger's
    }
    SUBCASE("a stranger takes the port during a restart") {
      const auto store = server.store();
      REQUIRE(overwrite_record(*store, "root"));
      server.start(kRecordStranger);
      REQUIRE(forge());
      CHECK(text_in(*store) == "root");
    }
    SUBCASE("root comes while the server is down") {
      REQUIRE(as_owner([&] { return server.write("owner"); }));
      server.socket.reset();
      const support::TempDir dir;
      RecordedServer with_config{.node = server.node};
      with_config.node.config = dir.file("a.conf", "");
      REQUIRE(::chown(with_config.node.config.c_str(), kRecordOwner, 0) == 0);
      CHECK(with_config.text() == "owner");
      REQUIRE(server.write("root"));
      CHECK_FALSE(as_owner([&] { return server.write("owner again"); }));
      server.start(kRecordOwner);
      CHECK(server.text() == "root");
      REQUIRE(server.write("renewed"));
      CHECK(as_owner([&] { return server.text() == "renewed" && server.write(""); }));
      CHECK(server.directories().empty());
    }
    SUBCASE("a directory of root that the server's user has moved there is not a record") {
      const fs::path moved = fmt::format("/var/tmp/natsctl-{}@any.moved", server.node.client.port);
      fs::create_directory(moved);
      REQUIRE(base::write_file(moved / "record", "forged"));
      CHECK(server.text() == "");
      REQUIRE(server.write("root"));
      CHECK_FALSE(
          as_owner([&] { return static_cast<bool>(base::write_file(moved / "record", "")); }));
      fs::remove_all(moved);
    }
    SUBCASE("root follows no link of the server's user") {
      const support::TempDir dir;
      const auto secret = dir.file("secret", "as it was");
      fs::permissions(secret, fs::perms::owner_all);
      REQUIRE(server.write("root"));
      const auto directory = server.directories().at(0);
      fs::remove(directory / "record");
      fs::create_symlink(secret, directory / "record");
      CHECK(server.text() != "as it was");
      fs::rename(directory / "record", directory / "record.new");
      server.write("changed");
      CHECK(*base::read_file(secret) == "as it was");
    }
  }

  TEST_CASE("users in the group of the engine socket share the record of a container") {
    if (::geteuid() != 0) return support::skip("only root may act as other users");
    constexpr gid_t kEngineGroup = 4700;
    const support::TempDir dir;
    const auto socket = dir.file("socket", "");
    fs::permissions(socket.parent_path(), fs::perms::others_exec, fs::perm_options::add);
    fs::permissions(socket, fs::perms::owner_all | fs::perms::group_all);
    REQUIRE(::chown(socket.c_str(), 0, kEngineGroup) == 0);
    const auto store = platform::make_container_record_store(
        {.type = "docker", .container = fmt::format("test-{}", ::getpid())}, socket);
    const auto changes = [&](uid_t user, gid_t group, const char* from, const char* to) {
      return holds_for(
          user, group, [&] { return text_in(*store) == from && overwrite_record(*store, to); });
    };
    CHECK(changes(kRecordStranger, kRecordStranger, "", "forged"));
    CHECK(changes(4701, kEngineGroup, "", "first"));
    const auto of_other_engine = platform::make_container_record_store(
        {.type = "docker", .container = fmt::format("test-{}", ::getpid())}, dir.file("other", ""));
    CHECK(changes(0, 0, "first", "root"));
    CHECK(changes(4702, kEngineGroup, "root", "second"));
    CHECK(changes(4701, kEngineGroup, "second", ""));
    CHECK(overwrite_record(*of_other_engine, "other"));
    CHECK(text_in(*store).empty());
    CHECK(overwrite_record(*of_other_engine, ""));
    CHECK(changes(kRecordStranger, kRecordStranger, "forged", ""));
  }
}
