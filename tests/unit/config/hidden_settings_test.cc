// SPDX-License-Identifier: Apache-2.0
#include "config/hidden_settings.h"

#include "base/text.h"
#include "tests/support/server_config.h"

#include <doctest/doctest.h>

namespace {

std::string hidden_in(const std::string& config) {
  return base::join(config::hidden_settings(support::server_config(config)), ", ");
}

}  // namespace

TEST_SUITE("config: hidden settings") {
  TEST_CASE("addresses, limits, logging and users with plaintext passwords are not hidden") {
    CHECK(hidden_in(R"(PASSWORD: secret, listen: 4222, max_conn: 10, logfile: nats.log
                       cluster { name: shop, port: 6222, routes: ["nats://b:6222"] }
                       jetstream { store_dir: /data }
                       accounts { APP { jetstream: enabled, users: [{ user: a, pass: $PASSWORD }] }
                                  SYS {} })")
              .empty());
  }

  TEST_CASE("permissions, other secrets and unknown keys are hidden") {
    CHECK(hidden_in("accounts { APP { users: [{ user: a, permissions: { publish: x } }] } }") ==
          "accounts.APP.users.permissions.publish");
    CHECK(hidden_in("accounts { APP { jetstream { max_streams: 1 } } }") ==
          "accounts.APP.jetstream.max_streams");
    CHECK(hidden_in("authorization { token: t }, later_key: [1, 2]") ==
          "authorization.token, later_key");
    CHECK(hidden_in("cluster { port: 6222, authorization { user: r, password: p } }") ==
          "cluster.authorization.password, cluster.authorization.user");
  }

  TEST_CASE("a hashed password is hidden, because no login can test it") {
    CHECK(hidden_in("authorization { user: a, password: '$2a$11$" + std::string(53, 'x') + "' }") ==
          "hashed passwords");
  }
}
