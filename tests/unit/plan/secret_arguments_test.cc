// SPDX-License-Identifier: Apache-2.0
#include "plan/secret_arguments.h"

#include "base/text.h"

#include <doctest/doctest.h>

namespace {

using Words = std::vector<std::string>;

}  // namespace

TEST_SUITE("plan: secrets among arguments") {
  TEST_CASE("passwords and tokens are replaced in every form, and taken from the running server") {
    struct Row {
      Words running;
      Words shown;
    };

    for (const auto& [running, shown] : std::vector<Row>{
             {{"--pass", "s3"}, {"--pass", "<secret>"}},
             {{"-pass=s3"}, {"-pass=<secret>"}},
             {{"--auth=s3"}, {"--auth=<secret>"}},
             {{"--routes", "nats://a:s3@h1:1,nats://b:s3@h2:2"},
              {"--routes", "nats://a:<secret>@h1:1,nats://b:<secret>@h2:2"}},
             {{"--routes=nats-route://a:s3@h1"}, {"--routes=nats-route://a:<secret>@h1"}},
             {{"--cluster", "nats://s3@h1:1"}, {"--cluster", "nats://<secret>@h1:1"}},
             {{"--cluster", "a:s3@h1:1"}, {"--cluster", "a:<secret>@h1:1"}},
             {{"-D", "--routes", "nats://h1:1,nats://h2:2", "-n", "a@b", "-a", "::1"},
              {"-D", "--routes", "nats://h1:1,nats://h2:2", "-n", "a@b", "-a", "::1"}}}) {
      CAPTURE(base::join(running, " "));
      CHECK(plan::without_secrets(running) == shown);
      CHECK(plan::without_secrets(shown) == shown);
      Words whole = {"nats-server", "-c", "a.conf"};
      whole.insert(whole.end(), running.begin(), running.end());
      const auto restored = plan::with_secrets(shown, whole);
      REQUIRE(restored);
      CHECK(*restored == running);
    }
  }

  TEST_CASE("a secret placeholder is an error if the running server has no value for it") {
    const auto refused = plan::with_secrets({"--pass", "<secret>"}, {"nats-server", "--auth", "x"});
    REQUIRE_FALSE(refused);
    CHECK(refused.error().what.find("'--pass <secret>'") != std::string::npos);
  }
}
