// SPDX-License-Identifier: Apache-2.0
#include "clients/applications.h"

#include <doctest/doctest.h>

TEST_SUITE("clients: applications") {
  TEST_CASE("instances of an application map to the same application name") {
    const auto name_of = [](const std::string& name, const std::string& account = "$G") {
      return clients::application_of({.ip = "10.0.0.7", .name = name, .account = account}).name;
    };
    CHECK(name_of("orders-17") == "orders-*");
    CHECK(name_of("orders-api-7d9f8b6c5-xkqzp") == "orders-api-*");
    CHECK(name_of("agent-xkqzp") == "agent-*");
    CHECK(name_of("order-entry") == "order-entry");
    CHECK(name_of("orders-v2") == "orders-v2");
    CHECK(name_of("oauth2-proxy", "APP") == "APP/oauth2-proxy");
    CHECK(name_of("") == "unnamed@10.0.0.7");
  }
}
