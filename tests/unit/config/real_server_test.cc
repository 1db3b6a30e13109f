// SPDX-License-Identifier: Apache-2.0

// Configs that natsctl must judge as the real servers do.
#include "base/process.h"
#include "config/read_config.h"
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
        CHECK(rejection.find("invalid use") == std::string::npos);
      }
    }
    const auto newest = support::Release::real("2.15");
    CHECK(find_rejection(newest, "cluster { port: 1, ping_interval: '9m' }\n") == std::string());
    CHECK(find_rejection(newest, "# nothing\n") == std::string());
  }

  TEST_CASE("a config test that fails without a message is a rejection") {
    CHECK(config::rejection_in({.status = 139, .output = ""}) == "exit status 139");
  }
}
