// SPDX-License-Identifier: Apache-2.0
#include "plan/tls_settings.h"

#include "base/files.h"
#include "plan/nats_context.h"
#include "plan/plan_writer.h"
#include "tests/support/environment.h"
#include "tests/support/plan_fixture.h"
#include "tests/support/temp_dir.h"

#include <doctest/doctest.h>

namespace {

struct ContextDirectory {
  void write(const std::string& fields) const {
    REQUIRE(base::create_directory(dir / "nats/context"));
    dir.file("nats/context/prod.json", "{" + fields + "}");
  }

  support::TempDir dir;
  support::ScopedVariable config_home{"XDG_CONFIG_HOME", dir.path().string()};
};

plan::Plan plan_with_keys(const std::string& keys) {
  const auto answer = plan_test::read(plan_test::kRight + keys + "\n");
  REQUIRE_MESSAGE(answer.plan, answer.problems);
  return *answer.plan;
}

bool requires_tls_for_others(const plan::Plan& plan) {
  return plan::requires_tls(plan::with_tls_of({.user = "other"}, plan));
}

}  // namespace

TEST_SUITE("plan: TLS settings") {
  TEST_CASE("any TLS setting of any credentials requires TLS for the others") {
    for (const std::string setting :
         {"tls_required: true", "ca: ca.pem", "cert: c.pem, key: k.pem", "tls_name: h1"}) {
      CAPTURE(setting);
      const auto credentials = "{ user: a, " + setting + " }";
      CHECK(requires_tls_for_others(plan_with_keys("auth: " + credentials)));
      CHECK(requires_tls_for_others(plan_with_keys("system_auth: " + credentials)));
      CHECK(requires_tls_for_others(plan_with_keys("probe: { auth: " + credentials + " }")));
    }
    CHECK_FALSE(
        requires_tls_for_others(plan_with_keys("auth: { user: a }\nsystem_auth: { user: s }")));
  }

  TEST_CASE("credentials keep their own CA, and do not borrow a client certificate") {
    const auto plan = plan_with_keys("auth: { ca: /a.pem, cert: /c.pem, key: /k.pem }");
    CHECK(plan::with_tls_of({.user = "s"}, plan) == plan::Auth{.user = "s", .ca = "/a.pem"});
    CHECK(plan::with_tls_of({.ca = "/own.pem"}, plan) == plan::Auth{.ca = "/own.pem"});
  }

  TEST_CASE_FIXTURE(ContextDirectory, "a context requires TLS by a URL, tls_first or a CA") {
    const auto plan = plan_with_keys("auth: { context: prod }");
    for (const std::string fields : {R"("url": "tls://h1")",
                                     R"("url": "nats://h1, TLS://h2")",
                                     R"("url": "h1", "tls_first": true)",
                                     R"("url": "h1", "ca": "/ca.pem")"}) {
      CAPTURE(fields);
      write(fields);
      CHECK(requires_tls_for_others(plan));
    }
    write(R"("url": "nats://tls.example", "tls_first": false, "ca": "")");
    CHECK_FALSE(requires_tls_for_others(plan));
  }

  TEST_CASE_FIXTURE(ContextDirectory, "tls_first in quotes is an error, and not taken for false") {
    write(R"("tls_first": "true")");
    const auto context = plan::read_nats_context("prod");
    REQUIRE_FALSE(context);
    CHECK(context.error().what.ends_with("`tls_first` must be true or false"));
  }

  TEST_CASE("a requirement without credentials is written to the plan") {
    const auto plan = plan_with_keys("auth: { tls_required: true }");
    CHECK(plan.auth.empty());
    const auto again = plan_test::read(plan::write_plan(plan));
    REQUIRE_MESSAGE(again.plan, again.problems);
    CHECK(again.plan->auth.tls_required);
  }
}
