// SPDX-License-Identifier: Apache-2.0
#include "config/permissions.h"

#include "tests/support/server_config.h"

#include <doctest/doctest.h>

namespace {

config::Permissions permissions(const std::string& block) {
  return config::permissions_by_user(
             support::server_config("authorization { users: [ { user: a, permissions: { " + block +
                                    " } } ] }"))
      .at("a");
}

std::string revoked(const std::string& before, const std::string& after) {
  return config::find_revoked_subject(
             permissions(before).publish, permissions(after).publish, "orders.>")
      .value_or("");
}

}  // namespace

TEST_SUITE("config: permissions") {
  TEST_CASE("a subscription needs an allow entry that covers it, and no deny entry that does") {
    const auto subscribe = permissions("sub: { allow: ['a.>', 'b.*'], deny: a.secret }").subscribe;
    for (const auto* subject : {"a.x.y", "a.*", "a.>", "b.x", "b.*", "b.>"})
      CHECK_MESSAGE(subscribe.allows(subject), subject);
    for (const auto* subject : {"a", "a.secret", "b.x.y", ">", "*.x"})
      CHECK_MESSAGE(!subscribe.allows(subject), subject);
  }

  TEST_CASE("permissions with a queue group apply to queue subscriptions") {
    const auto subscribe = permissions("sub: { allow: ['a v1.*', b], deny: 'b dev' }").subscribe;
    CHECK(subscribe.allows("a", "v1.x"));
    CHECK(subscribe.allows("b", "prod"));
    CHECK_FALSE(subscribe.allows("a"));
    CHECK_FALSE(subscribe.allows("a", "v2"));
    CHECK_FALSE(subscribe.allows("b", "dev"));
  }

  TEST_CASE("default permissions apply to the users of their block who have none") {
    const auto users = config::permissions_by_user(support::server_config(R"(accounts {
      A { default_permissions { sub: x }, users: [ { user: a }, { user: b, permissions { pub: y } } ] }
      B { users: [ { user: c } ] } })"));
    CHECK_FALSE(users.at("a").subscribe.allows("z"));
    CHECK(users.at("b").subscribe.allows("z"));
    CHECK_FALSE(users.contains("c"));
  }

  TEST_CASE("narrowing a publish permission revokes a subject, and widening it does not") {
    CHECK(revoked("", "pub: 'order.>'") == "orders.>");
    CHECK(revoked("pub: 'orders.>'", "pub: 'orders.*'") == "orders.>");
    CHECK(revoked("pub: ['*.eu', '*.us']", "pub: '*.us'") == "orders.eu");
    CHECK(revoked("", "pub: { deny: orders.eu }") == "orders.eu");
    CHECK(revoked("", "allow_responses: true") == "orders.>");
    CHECK(revoked("pub: orders.eu", "pub: 'orders.*'") == "");
    CHECK(revoked("pub: { deny: 'orders.*' }", "pub: { deny: orders.eu }") == "");
    CHECK(revoked("", "pub: ['orders.*', 'orders.*.>']") == "");
  }
}
