// SPDX-License-Identifier: Apache-2.0

// Configs that natsctl must judge as the real servers do.
#include "base/process.h"
#include "config/config_digest.h"
#include "config/config_files.h"
#include "config/read_config.h"
#include "nats/config_parser.h"
#include "platform/platform.h"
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
    for (const auto& release : support::Release::installed()) {
      CAPTURE(release.version);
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

  TEST_CASE("the warning about the ping interval of gateways is no rejection") {
    // The output of 2.15.4.
    CHECK(config::rejection_in({.status = 1,
                                .output = "nats-server: a.conf:1:26: Gateway 'ping_interval' will "
                                          "reset to 15s which is the max for gateways\n\n"})
              .empty());
  }

  TEST_CASE("a new config is tested together with the server's flags") {
    const support::TempDir dir;
    const auto rejection_with = [&](const std::vector<std::string>& args) {
      const plan::Node node{.name = "A",
                            .config = dir.file("a.conf", "ping_max: 3\n"),
                            .args = args,
                            .executor = {.dir = dir / "state"}};
      const auto next =
          config::read_server_config(node, {.path = dir.file("new.conf", "ping_max: 7\n")});
      REQUIRE(next);
      return *config::find_rejection(
          *platform::make_executor(node), node, support::Release::real("2.15").binary, *next);
    };
    CHECK(rejection_with({"-n", "A", "-js", "-sd", dir / "store"}) == std::string());
    const auto pem = dir.file("a.pem", "no certificate");
    CHECK(rejection_with({"--tlscert", pem, "--tlskey", pem}).contains("X509"));
  }

  TEST_CASE("natsctl computes the same config digest as nats-server") {
    const support::TempDir dir;
    dir.file("users.conf",
             "authorization { timeout: 0.5, users: [ { user: a, password: 'b\\' } ] }");
    for (const std::string text :
         {"include users.conf\nmax_payload: 2MB, Debug: on, port: -1, server_tags: []\n",
          "TOKENS: 20\nmax_sub_tokens: $TOKENS\nauthorization { timeout: 2.0 }\n",
          R"(server_tags: [ "<a&b>", "\"\\\t\n\x01\x08\x7f", "ü\xe2\x80\xa8" ], cluster {})"}) {
      CAPTURE(text);
      const auto file = dir.file("a.conf", text);
      const auto test =
          base::run_command({{support::Release::real("2.15").binary, "-t", "-c", file}});
      CHECK_MESSAGE(
          config::digest_of_tree(*nats::read_config(file)) == config::digest_in(test->output),
          test->output);
    }
  }

  TEST_CASE("the digest of a server before 2.12.6 leaves out the definitions of variables") {
    const auto has_digest_of_2_11_17 = [](const std::string& tokens) {
      return config::has_digest(
          *nats::parse_config("TOKENS: " + tokens + R"(, max_sub_tokens: $TOKENS
                  authorization { SECRET: "a<b&c", user: app, password: $SECRET })",
                              "a.conf"),
          "sha256:7b0f220ec675300f159393927691b66b29ab4b2be792d70129dc3c33bd1f41c6");
    };
    CHECK(has_digest_of_2_11_17("20"));
    CHECK_FALSE(has_digest_of_2_11_17("10"));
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
