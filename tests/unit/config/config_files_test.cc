// SPDX-License-Identifier: Apache-2.0
#include "config/config_files.h"

#include "base/text.h"
#include "config/config_digest.h"
#include "config/written_files.h"
#include "nats/config_parser.h"
#include "platform/platform.h"
#include "tests/support/eventually.h"
#include "tests/support/fake_executor.h"
#include "tests/support/temp_dir.h"

#include <doctest/doctest.h>

namespace {

// The output of 2.15.1.
constexpr const char* kAnswer =
    "nats-server: configuration file a.conf is valid "
    "(sha256:82ba6fb8d95d3c923ee3327d5e1a810761715fa13439130338682963f40f916c)\n";
constexpr const char* kDigest =
    "sha256:82ba6fb8d95d3c923ee3327d5e1a810761715fa13439130338682963f40f916c";

struct TestHost {
  support::FakeExecutor executor{"A", std::make_shared<std::vector<std::string>>()};
  plan::Node node;
  nats::Varz varz;

  TestHost() {
    node.name = "A";
    node.config = "/etc/a.conf";
    executor.files["/etc/a.conf"] = "port: 4222\n";
    executor.state.active_release = "2.15.1";
    executor.state.releases = {"2.15.1"};
    executor.outcome.output = kAnswer;
    varz.config_digest = kDigest;
  }

  std::optional<bool> has_same_digest() { return config::has_same_digest({node, varz, executor}); }
};

}  // namespace

TEST_SUITE("config: files on a host") {
  TEST_CASE("the config digest is read from the output of -t since 2.11") {
    CHECK(config::digest_in(kAnswer) == kDigest);
    CHECK(config::digest_in("nats-server: configuration file a.conf is valid\n").empty());
    CHECK(config::digest_in("").empty());
  }

  TEST_CASE("a server started with another file has a different digest") {
    TestHost host;
    CHECK(host.has_same_digest() == true);
    host.varz.config_digest = "sha256:0000000000000000";
    CHECK(host.has_same_digest() == false);
  }

  TEST_CASE("digests are not compared if one is unavailable") {
    TestHost host;
    host.varz.config_digest = "sha256:0000000000000000";
    host.executor.files["/etc/a.conf"] = "port: $PORT\n";  // depends on the server's environment
    CHECK(host.has_same_digest() == false);
    host.node.executor.type = "docker";
    CHECK(host.has_same_digest() == std::nullopt);
    host.executor.files["/etc/a.conf"] = "port: 4222\n";
    host.executor.outcome.output = "nats-server: configuration file a.conf is valid\n";
    CHECK(host.has_same_digest() == std::nullopt);
    host.varz.config_digest.reset();
    CHECK(host.has_same_digest() == std::nullopt);
  }

  TEST_CASE("the config test gets the server's flags, but no secret, signal or output file") {
    const support::TempDir dir;
    const auto binary = dir.file("nats-server", "#!/bin/sh\necho \"$@\" >\"$0.arguments\"\n");
    std::filesystem::permissions(binary, std::filesystem::perms::owner_all);
    TestHost host;
    host.executor.executes_commands = true;
    host.node.args = base::split(
        "-g -- nats-server -n A -js -P a.pid -l=a.log --ports_file_dir . -sl reload -c b.conf "
        "--user app --pass=s3cret --auth <secret> --routes nats://r:s3cret@b:1,nats://c:1",
        ' ');
    CHECK(config::find_rejection(host.executor, host.node, binary)->empty());
    CHECK(base::read_or_empty(dir / "nats-server.arguments") ==
          "-t -c /etc/a.conf -n A -js --user app --pass=placeholder --auth placeholder "
          "--routes nats://r:placeholder@b:1,nats://c:1\n");
  }

  TEST_CASE("an edit of an include is certain in a container, and a new comment is none") {
    TestHost host;
    host.node.executor.type = "docker";
    host.executor.files["/etc/a.conf"] = "include users.conf\n";
    host.varz.config_digest =
        config::digest_of_tree(*nats::parse_config("authorization { token: a }", "a.conf"));
    const auto find_edit = [&](const std::string& users) {
      host.executor.files["/etc/users.conf"] = users;
      const config::ServerConfig config(*nats::parse_config(users, "/etc/users.conf"));
      return config::find_pending_edit({host.node, host.varz, host.executor}, config);
    };
    CHECK_FALSE(find_edit("# for the shop\nauthorization { token: a }"));
    const auto edit = find_edit("authorization { token: b }");
    CHECK((edit && edit->is_certain));
  }

  TEST_CASE("a file counts as written if its content or a symlink is newer, but not its mode") {
    namespace fs = std::filesystem;
    const support::TempDir dir;
    fs::permissions(dir.path(), fs::perms::others_exec, fs::perm_options::add);
    const auto first = dir.file("first.conf", "port: 1\n");
    const auto second = dir.file("second.conf", "port: 2\n");
    const plan::Node node{.name = "A", .config = dir / "a.conf"};
    fs::create_symlink(first, node.config);
    const auto executor = platform::make_executor(node);
    nats::Varz varz;
    varz.config_load_time = base::wall_now();
    support::eventually("the file system's clock has passed the load", [&] {
      return *executor->change_time(dir.file("clock", "now")) > varz.config_load_time;
    });
    const auto was_written = [&] {
      return config::was_written_since_load({node, varz, *executor}, node.config);
    };

    CHECK_FALSE(was_written());
    fs::permissions(first, fs::perms::group_write, fs::perm_options::add);
    CHECK(config::may_have_changed({node, varz, *executor}, {}, node.config));
    CHECK_FALSE(was_written());
    SUBCASE("an edit") {
      dir.file("first.conf", "port: 2\n");
    }
    SUBCASE("a symlink to an older file") {
      fs::remove(node.config);
      fs::create_symlink(second, node.config);
    }
    CHECK(was_written());
  }

  TEST_CASE("a config load by reload or start is detected with the server's own clock") {
    using namespace std::chrono_literals;
    nats::Varz varz;
    varz.server_id = "NA1";
    varz.start = base::WallTime(1000h);
    varz.config_load_time = varz.start;
    const cluster::NodeBaseline before{.server_id = "NA1", .up = 60s};
    CHECK_FALSE(config::has_loaded_since(before, varz));
    varz.config_load_time = varz.start + 59s;  // the reload was already complete
    CHECK_FALSE(config::has_loaded_since(before, varz));
    varz.config_load_time = varz.start + 61s;
    CHECK(config::has_loaded_since(before, varz));
    varz = {.server_id = "NB2"};
    CHECK(config::has_loaded_since(before, varz));
  }
}
