// SPDX-License-Identifier: Apache-2.0

// Configs that natsctl must judge as the real servers do.
#include "base/process.h"
#include "config/read_config.h"
#include "nats/config_parser.h"
#include "tests/support/server_process.h"

#include <doctest/doctest.h>

namespace {

std::string find_rejection(const support::Release& release, const std::string& config) {
  const support::TempDir dir;
  const auto test = base::run_command({{release.binary, "-t", "-c", dir.file("a.conf", config)}});
  REQUIRE(test);
  return config::rejection_in(*test);
}

}  // namespace

TEST_SUITE("config: real servers") {
  TEST_CASE("a warning of nats-server -t is no rejection, and does not hide an error") {
    for (const std::string series : {"2.9", "2.10", "2.15"}) {
      CAPTURE(series);
      const auto release = support::Release::real(series);
      for (const std::string warned :
           {"write_deadline: 2",
            "cluster { port: 1, routes: [nats://a:1, nats://a:1] }",
            "cluster { port: 1, authorization { permissions { publish: a } } }"}) {
        CAPTURE(warned);
        CHECK(find_rejection(release, warned + "\n") == std::string());
        const auto rejection = find_rejection(release, warned + "\nprot: 1\n");
        CHECK(rejection.ends_with(R"(unknown field "prot")"));
        CHECK(!rejection.contains("invalid use"));
      }
    }
    const auto newest = support::Release::real("2.15");
    CHECK(find_rejection(newest, "cluster { port: 1, ping_interval: '9m' }\n") == std::string());
    CHECK(find_rejection(newest, "# nothing\n") == std::string());
  }

  TEST_CASE("a surplus brace and an include below a symlink are read as the server reads them") {
    const support::TempDir dir;
    dir.file("shared.conf", "ping_max: 7\n");
    std::filesystem::create_directories(dir / "releases/1");
    std::filesystem::create_directory_symlink(dir / "releases/1", dir / "current");
    const auto binary = support::Release::real("2.10").binary;
    for (const std::string text : {"include ../shared.conf\n",
                                   "ping_max: 7\ntls_timeout {\n}\n}\n}\n",
                                   "ping_max: 7\nauthorization {\n}\n}\n",
                                   "ping_max: 7\n}",
                                   "ping_max: 7\n}\nport\n"}) {
      CAPTURE(text);
      const auto file = dir.file("current/a.conf", text);
      const auto config = nats::read_config(file);
      // The server also rejects the unknown keys that the parser returns.
      const bool is_read = config && !config->find("}") && config->find("ping_max");
      CHECK(is_read == base::run_command({{binary, "-t", "-c", file}})->ok());
    }
  }

  TEST_CASE("without a store_dir, the store is below the server's TMPDIR") {
    const auto store_of = [](const std::string& text, const std::string& temporary) {
      config::ServerConfig config(*nats::parse_config(text, "a.conf"));
      config.set_temporary_directory(temporary);
      return config.jetstream().store_dir;
    };
    CHECK(store_of("jetstream: enabled", "/data/") == "/data/nats");
    CHECK(store_of("jetstream: enabled", "/tmp/") == config::kDefaultStore);
    CHECK(store_of("jetstream { store_dir: /srv }", "/data") == "/srv");
  }

  TEST_CASE("a config test that fails without a message is a rejection") {
    CHECK(config::rejection_in({.status = 139, .output = ""}) == "exit status 139");
  }
}
