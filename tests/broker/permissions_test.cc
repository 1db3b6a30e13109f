// SPDX-License-Identifier: Apache-2.0
#include "broker/accounts/permissions.h"

#include "broker/accounts/authenticator.h"
#include "broker/accounts/password.h"
#include "broker/dispatch/connection_handle.h"

#include <doctest/doctest.h>

using namespace broker;
using SubscribeAccess = Permissions::SubscribeAccess;

namespace {

Permissions with(const std::function<void(PermissionRules&)>& set) {
  PermissionRules rules;
  set(rules);
  return Permissions(std::move(rules));
}

}  // namespace

TEST_SUITE("broker: permissions") {
  TEST_CASE("everything is allowed without rules") {
    const Permissions all{PermissionRules{}};
    CHECK(all.may_publish("a.b"));
    CHECK(all.may_subscribe(">", "") == SubscribeAccess::allowed);
  }

  TEST_CASE("deny wins over allow") {
    const auto permissions = with([](PermissionRules& rules) {
      rules.publish.allow = {"a.>"};
      rules.publish.deny = {"a.b"};
    });
    CHECK(permissions.may_publish("a.c"));
    CHECK_FALSE(permissions.may_publish("a.b"));
    CHECK_FALSE(permissions.may_publish("b"));
  }

  TEST_CASE("an empty allow list allows nothing") {
    CHECK_FALSE(
        with([](PermissionRules& rules) { rules.publish.allow.emplace(); }).may_publish("a"));
  }

  TEST_CASE("a subscription must be a subset of an allowed subject") {
    const auto permissions = with([](PermissionRules& rules) { rules.subscribe.allow = {"a.*"}; });
    CHECK(permissions.may_subscribe("a.b", "") == SubscribeAccess::allowed);
    CHECK(permissions.may_subscribe("a.*", "q") == SubscribeAccess::allowed);
    CHECK(permissions.may_subscribe("a.>", "") == SubscribeAccess::denied);
    CHECK(permissions.may_subscribe(">", "") == SubscribeAccess::denied);
  }

  TEST_CASE("a wildcard that overlaps a denied subject is filtered, one within it is denied") {
    const auto permissions = with([](PermissionRules& rules) { rules.subscribe.deny = {"d.*"}; });
    CHECK(permissions.may_subscribe("d.x", "") == SubscribeAccess::denied);
    CHECK(permissions.may_subscribe("d.*", "") == SubscribeAccess::denied);
    CHECK(permissions.may_subscribe("d.>", "") ==
          SubscribeAccess::denied);  // compared literally, as in real servers
    CHECK(permissions.may_subscribe(">", "") == SubscribeAccess::filtered);
    CHECK(permissions.may_subscribe("*.x", "") == SubscribeAccess::filtered);
    CHECK(permissions.may_subscribe("e.x", "") == SubscribeAccess::allowed);
    CHECK(permissions.denied()->match("d.x"));
  }

  TEST_CASE("a rule may name the queue, with wildcards") {
    const auto permissions =
        with([](PermissionRules& rules) { rules.subscribe.allow = {"q.> v1.*", "a"}; });
    CHECK(permissions.may_subscribe("q.x", "v1.prod") == SubscribeAccess::allowed);
    CHECK(permissions.may_subscribe("q.x", "v2.prod") == SubscribeAccess::denied);
    CHECK(permissions.may_subscribe("q.x", "") == SubscribeAccess::denied);
    CHECK(permissions.may_subscribe("a", "any") == SubscribeAccess::allowed);
  }

  TEST_CASE("allow_responses alone denies all other publishing") {
    const auto service =
        with([](PermissionRules& rules) { rules.allow_responses = ResponseRules{}; });
    CHECK_FALSE(service.may_publish("a"));
    const auto both = with([](PermissionRules& rules) {
      rules.allow_responses = ResponseRules{};
      rules.publish.allow = {"a"};
    });
    CHECK(both.may_publish("a"));
  }

  TEST_CASE("response permissions expire by count or time") {
    const base::Time start{};
    ResponsePermissions two(ResponseRules{2, std::chrono::minutes(1)});
    two.grant("inbox", start);
    CHECK(two.use("inbox", start));
    CHECK(two.use("inbox", start));
    CHECK_FALSE(two.use("inbox", start));
    two.grant("late", start);
    CHECK_FALSE(two.use("late", start + std::chrono::minutes(2)));
    two.grant("inbox", start);
    two.set_rules(std::nullopt);
    CHECK_FALSE(two.use("inbox", start));
    two.grant("inbox", start);
    two.set_rules(ResponseRules{1, std::chrono::minutes(1)});
    CHECK_FALSE(two.use("inbox", start));
    ResponsePermissions endless(ResponseRules{-1, base::nanoseconds(-1)});
    endless.grant("inbox", start);
    for (int i = 0; i < 100; ++i)
      CHECK(endless.use("inbox", start + std::chrono::hours(i)));
  }
}

TEST_SUITE("broker: passwords and users") {
  TEST_CASE("plaintext and bcrypt passwords are verified") {
    CHECK(password_matches("wonder", "wonder"));
    CHECK_FALSE(password_matches("wonder", "Wonder"));
    CHECK_FALSE(password_matches("wonder", ""));
    const std::string hash = "$2a$04$8MlWvGzDkOvC/6D9y5l7heYhmk4QyVx/cZ6mHJVafcVFFB26JnwMu";
    CHECK(is_bcrypt(hash));
    CHECK_FALSE(is_bcrypt("$2a$x"));
    CHECK(password_matches(hash, "secret"));
    CHECK_FALSE(password_matches(hash, "wrong"));
    CHECK_FALSE(password_matches(hash, hash));
  }

  TEST_CASE("a reload compares only passwords that changed") {
    AccountTable accounts;
    AuthRules rules;
    rules.users = {{"alice", "one", "", std::nullopt}};
    const Authenticator before(rules, accounts);
    rules.users[0].account = "TOYS";
    const Authenticator moved(rules, accounts);
    CHECK(moved.revalidate({"alice", "whatever it was", ""}, before)->account->name() == "TOYS");
    rules.users[0].password = "two";
    const Authenticator changed(rules, accounts);
    CHECK_FALSE(changed.revalidate({"alice", "one", ""}, before));
    rules.users.clear();
    CHECK_FALSE(Authenticator(rules, accounts).revalidate({"alice", "one", ""}, before));
  }

  TEST_CASE("an unknown no_auth_user admits no client") {
    AccountTable accounts;
    AuthRules rules;
    rules.token = "t";
    rules.no_auth_user = "nobody";
    const Authenticator authenticator(rules, accounts);
    CHECK(authenticator.required());
    CHECK_FALSE(authenticator.authenticate({}));
    CHECK(authenticator.authenticate({"", "", "t"}));
  }
}
