// SPDX-License-Identifier: Apache-2.0
#include "nats/config_writer.h"

#include "nats/config_parser.h"

#include <doctest/doctest.h>

using nats::ConfigValue;

TEST_SUITE("nats: config writer") {
  TEST_CASE("a config is written in conventional style") {
    ConfigValue config = ConfigValue::map();
    config.set("listen", ConfigValue::text("127.0.0.1:4222"));
    ConfigValue cluster = ConfigValue::map();
    cluster.set("name", ConfigValue::text("orders"));
    cluster.set("routes", ConfigValue::list({ConfigValue::text("nats://a:6222")}));
    config.set("cluster", cluster);
    config.set("debug", ConfigValue::boolean(true));
    CHECK(nats::write_config(config) ==
          "listen: \"127.0.0.1:4222\"\n"
          "cluster {\n"
          "  name: \"orders\"\n"
          "  routes: [\n"
          "    \"nats://a:6222\",\n"
          "  ]\n"
          "}\n"
          "debug: true\n");
  }

  TEST_CASE("a written config parses to the same tree") {
    const auto config = nats::parse_config(R"(
      a: 1, b: -2k, c: 1.5, d: 0.000001, e: "with \"quotes\" \\ and \x01\n", f: 'true', g: on
      "odd key { } = :": 1, 'say "hi"': 2, "include": x, 127.0.0.1: 3
      date: 2020-01-02T03:04:05Z
      pass: $2a$10$abc
      block: (
 line 1
 line 2
)
      deep [ [1, [2, {x: []}]], {}, {y: {z: ""}} ]
    )",
                                           "t.conf");
    REQUIRE(config);
    const std::string text = nats::write_config(*config);
    const auto again = nats::parse_config(text, "again.conf");
    INFO(text);
    REQUIRE_MESSAGE(again, again.error().what);
    CHECK(*again == *config);
    CHECK(nats::write_config(*again) == text);
  }

  TEST_CASE("no key is read back as an include, a variable or further keys") {
    for (const auto* key : {"INCLUDE", "a'\": 1\nlog_file", "a'\": $HOME\nb", "#'\"", "a'b\"c"}) {
      auto config = ConfigValue::map();
      config.set(key, ConfigValue::map());
      const auto text = nats::write_config(config);
      CAPTURE(text);
      const auto again = nats::parse_config(text, "again.conf");
      REQUIRE(again);
      REQUIRE(again->fields().size() == 1);
      CHECK(again->fields().front().key.size() == std::string(key).size());
    }
  }

  TEST_CASE("keys that were referenced as variables stay marked, at every level") {
    const auto config = nats::parse_config(R"(
      SITE: berlin
      server_name: $SITE
      authorization { ADMIN = { publish = ">" }, users = [ { user: a, permissions: $ADMIN } ] }
    )",
                                           "t.conf");
    REQUIRE(config);
    const auto again = nats::parse_config(nats::write_config(*config), "again.conf");
    REQUIRE_MESSAGE(again, again.error().what);
    CHECK(*again == *config);
    CHECK(again->fields()[0].used_as_variable);
    CHECK_FALSE(again->fields()[1].used_as_variable);
    const auto& login = again->find("authorization")->fields();
    REQUIRE(login.size() == 2);
    CHECK(login[0].used_as_variable);
    CHECK_FALSE(login[1].used_as_variable);
  }

  TEST_CASE("a config can be changed and written for another server") {
    auto config = *nats::parse_config("Port: 4222\njetstream { store_dir: /x }\n", "t.conf");
    CHECK(config.remove("JetStream"));
    CHECK_FALSE(config.remove("jetstream"));
    config.remove("port");
    config.set("port", ConfigValue::integer(4444));
    CHECK(nats::write_config(config) == "port: 4444\n");
  }
}
