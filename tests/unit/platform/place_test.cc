// SPDX-License-Identifier: Apache-2.0
#include "platform/place.h"

#include "base/surroundings.h"

#include <doctest/doctest.h>

namespace {

platform::Place host_at(const std::string& address,
                        const std::string& identity,
                        const std::string& boot) {
  return {.settings = {{"HostName", address}}, .identity = identity, .boot = boot};
}

}  // namespace

TEST_SUITE("platform: places") {
  TEST_CASE("a machine has not moved if it has rebooted, is down, or is reached another way") {
    const auto earlier = host_at("10.0.0.1", "m1", "b1");
    CHECK(platform::describe_move(earlier, earlier) == "");
    CHECK(platform::describe_move(earlier, host_at("10.0.0.1", "m1", "b2")) == "");
    CHECK(platform::describe_move(earlier, host_at("10.0.0.1", "", "")) == "");
    CHECK(platform::describe_move(earlier, host_at("192.0.2.1", "m1", "b1")) == "");
  }

  TEST_CASE("another machine, a clone, and an unknown one at another address are moves") {
    const auto earlier = host_at("10.0.0.1", "m1", "b1");
    CHECK(platform::describe_move(earlier, host_at("10.0.0.1", "m2", "b2")) ==
          "its identity was m1, and is now m2");
    for (const auto* identity : {"m2", "m1", ""}) {
      CHECK(platform::describe_move(earlier, host_at("10.1.0.1", identity, "b2")) ==
            "HostName was 10.0.0.1, and is now 10.1.0.1");
    }
  }

  TEST_CASE("the variables of a command or a Compose file are found") {
    CHECK(base::variables_named_in("a $A_1 ${B:-x}/$C.d $$NOT $1 $(date) $") ==
          std::set<std::string>{"A_1", "B", "C"});
  }
}
