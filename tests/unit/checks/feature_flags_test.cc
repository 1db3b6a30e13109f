// SPDX-License-Identifier: Apache-2.0
#include "checks/feature_flags.h"

#include "tests/support/server_config.h"

#include <doctest/doctest.h>

TEST_SUITE("checks: feature flags") {
  TEST_CASE("a flag changes with the target's default or with the config, which takes precedence") {
    using checks::FeatureFlags;
    const FeatureFlags defaults = {{"a", true}, {"b", false}};
    const auto changed = [&](const FeatureFlags& running, const std::string& flags) {
      return checks::find_changed_flags(
          running, defaults, support::server_config("feature_flags { " + flags + " }"));
    };
    CHECK(changed({}, "") == FeatureFlags{{"a", true}});
    CHECK(changed({{"a", false}}, "a: false, c: true").empty());
    CHECK(changed({{"a", true}, {"b", true}}, "") == FeatureFlags{{"b", false}});
  }

  TEST_CASE("new ack subjects are a risk only if an entry of the config depends on the old ones") {
    const auto risks = [](const checks::FeatureFlags& changed, const std::string& allowed) {
      return checks::check_changed_flags(
                 changed,
                 support::server_config(
                     "jetstream {}, authorization { users: [{ user: a, permissions: { publish: '" +
                     allowed + "' } }] }"))
          .size();
    };
    CHECK(risks({{"js_ack_fc_v2", true}}, "$JS.ACK.ORDERS.>") == 1);
    CHECK(risks({{"js_ack_fc_v2", true}},
                "$JS.ACK.A.>' } }, { user: b, permissions: { publish: '$JS.ACK.B.>") == 2);
    CHECK(risks({{"js_ack_fc_v2", true}}, "$JS.ACK.>") == 0);
    CHECK(risks({{"js_api_reply_v2", true}}, "$JS.ACK.ORDERS.>") == 0);
  }
}
