// SPDX-License-Identifier: Apache-2.0
#include "config/proposed_config.h"

#include "platform/server_context.h"
#include "tests/support/temp_dir.h"

#include <doctest/doctest.h>

TEST_SUITE("config: proposed config") {
  TEST_CASE("symlinks lead only to the proposed files and to configs next to them") {
    namespace fs = std::filesystem;
    const support::TempDir dir;
    const plan::Node node{.name = "A", .config = "/etc/nats/nats.conf"};
    for (const auto* file :
         {"outside.conf", "new/.hidden.conf", "new/token", "new/all.conf", "new/A/x"})
      dir.file(file, "");
    const auto accepts =
        [&](const std::string& link, const std::string& to, const std::string& path) {
          fs::create_symlink(to, dir / link);
          const auto checked = config::check_proposed_files(node, dir / path);
          fs::remove(dir / link);
          return static_cast<bool>(checked);
        };
    CHECK(accepts("new/A.conf", "all.conf", "new/{node}.conf"));
    for (const auto* target : {"../outside.conf", ".hidden.conf", "token"})
      CHECK_FALSE(accepts("new/A.conf", target, "new/{node}.conf"));
    CHECK(accepts("new/A/users.conf", "../all.conf", "new/{node}"));
    CHECK(accepts("new/A/users.conf", "x", "new/{node}/"));
    CHECK(accepts("new/users.conf", "all.conf", "new"));
    CHECK_FALSE(accepts("new/users.conf", "../outside.conf", "new/"));
    CHECK_FALSE(accepts("A", "new/A", "{node}"));

    // A checkout can replace the directory itself.
    fs::create_symlink("new", dir / "linked");
    CHECK(config::check_proposed_files(node, dir / "linked/all.conf"));
    const auto previous = fs::current_path();
    fs::current_path(dir.path());
    CHECK(config::check_proposed_files(node, "new/all.conf"));
    CHECK(config::check_proposed_files(node, "./new/"));
    CHECK(config::check_proposed_files(node, "outside.conf"));
    CHECK_FALSE(config::check_proposed_files(node, "linked/all.conf"));
    CHECK_FALSE(config::check_proposed_files(node, dir / "linked"));
    fs::current_path(previous);

    dir.file("new/.manifest.json", R"({"A":{"/etc/nats/nats.conf":{"copy":"../outside.conf"}}})");
    CHECK_FALSE(config::check_proposed_files(node, dir / "new"));
  }

  TEST_CASE("the server's secrets can be passwords, but nothing that a message would quote") {
    const support::TempDir dir;
    const std::string current =
        "include secrets.conf\nserver_name: $NAME\n"
        "authorization { users: [ { user: a, password: $FROM_FILE }, { user: b, password: "
        "$FROM_ENV "
        "} ] }\ncluster { routes: [ $ROUTE ] }\n";
    dir.file("host/secrets.conf", "FROM_FILE: hunter1\nROUTE: \"nats://r:hunter2@b:6222\"");
    dir.file("host/other.conf", "hunter3: 1");
    const plan::Node node{.name = "A",
                          .client = {"127.0.0.1", 1},
                          .config = dir.file("host/nats.conf", current),
                          .executor = {.dir = dir / "state"}};
    platform::ServerContext process;
    process.environment = {{"NAME", "n1"}, {"FROM_ENV", "hunter4"}, {"OTHER", "$hunter5"}};
    dir.file("state/context", process.text());
    const auto read = [&](const std::string& change) {
      return config::read_proposed_config(node, dir.file("new.conf", current + change));
    };

    const auto config = read(
        "server_tags: [ $NAME, hunter1 ]\nALIAS: $FROM_ENV\n"
        "accounts { APP { users: [ { user: c, pass: $ALIAS }, { user: d, password: $OTHER } ] } }");
    REQUIRE_MESSAGE(config, (config ? "" : config.error().what));
    CHECK(config->tags() == std::vector<std::string>{"n1", "hunter1"});
    const auto passwords = config->client_auth()->passwords;
    CHECK(passwords.at("a") == "hunter1");
    CHECK(passwords.at("c") == "hunter4");
    CHECK(passwords.at("d").find("hunter") == std::string::npos);
    CHECK(config->routes().at(0).password == "hunter2");

    for (const std::string change : {"ping_interval: $FROM_FILE",
                                     "ping_interval: $FROM_ENV",
                                     "ping_interval: $ROUTE",
                                     "ping_interval: $OTHER",
                                     "server_tags: [ hunter1, $FROM_FILE ]",
                                     "server_metadata { password: $FROM_ENV }",
                                     "server_metadata { 'users.password': $FROM_ENV }",
                                     "include other.conf"}) {
      CAPTURE(change);
      const auto refused = read(change);
      REQUIRE_FALSE(refused);
      CHECK(refused.error().what.find("hunter") == std::string::npos);
    }

    const auto disguised = read("ping_interval: $FROM_ENV\njetstream { key: $ping_interval }");
    REQUIRE(disguised);
    CHECK(disguised->tree().find("ping_interval")->as_text() != "hunter4");
  }
}
