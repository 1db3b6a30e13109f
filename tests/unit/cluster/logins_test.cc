// SPDX-License-Identifier: Apache-2.0
#include "cluster/logins.h"

#include <doctest/doctest.h>

using namespace std::chrono_literals;

TEST_SUITE("cluster: logins") {
  TEST_CASE("an older connection of another user does not hide a rejection") {
    const base::WallTime reload(1h);
    nats::Varz varz;
    varz.config_load_time = reload;
    varz.now = reload + 1min;
    const nats::ConnInfo rejected{.start = reload - 10min,
                                  .stop = reload,
                                  .reason = "Authentication Failure",
                                  .name = "worker",
                                  .authorized_user = "shop"};
    const auto is_accepted = [&](const std::string& user, base::WallTime start) {
      const nats::ConnInfo open{.start = start, .name = "worker", .authorized_user = user};
      const auto logins = cluster::summarize_logins(varz, {rejected, open});
      CHECK(logins.rejected.size() == 1);
      return logins.accepted.contains("worker");
    };
    CHECK_FALSE(is_accepted("logs", reload - 10min));
    CHECK(is_accepted("shop", reload - 10min));
    CHECK(is_accepted("shop-2", reload + 10s));
  }
}
