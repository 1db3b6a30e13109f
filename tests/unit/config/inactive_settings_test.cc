// SPDX-License-Identifier: Apache-2.0
#include "config/inactive_settings.h"

#include "base/text.h"
#include "tests/support/server_config.h"

#include <doctest/doctest.h>

namespace {

// A server that has applied the account SHOP, unless a test takes something away.
struct ReloadedServer {
  std::string before = "accounts { BANK { exports: [{ service: 'pay.*' }] } }";
  std::string shop = R"(users: [{ user: shop, password: p }], mappings { old: new }
                        imports: [{ service: { account: BANK, subject: 'pay.*' }, to: 'my.*' }])";
  std::string detail = R"({"account_name": "SHOP",
      "mappings": {"old": [{"subject": "new", "weight": 100}]},
      "imports": [{"type": "service", "account": "BANK", "subject": "pay.*", "local_subject": "my.*"}]})";
  std::string subscription = "my.x";
  bool rejects_logins = false;

  std::string after() const {
    return "accounts { BANK { exports: [{ service: 'pay.*' }] }, SHOP { " + shop + " } }";
  }

  std::string inactive() const {
    const auto previous = support::server_config(before);
    const auto found = config::find_inactive_settings(
        before.empty() ? nullptr : &previous,
        support::server_config(after()),
        {.describe_account = [&](const std::string&) { return base::Json::parse(detail); },
         .has_subscription =
             [&](const std::string& account, const std::string& subject) {
               return base::Result<bool>(account == "SHOP" && subject == subscription);
             },
         .find_rejected =
             [&](const std::vector<std::string>& users) {
               return rejects_logins ? users : std::vector<std::string>();
             }});
    return found ? base::join(*found, "; ") : "unknown";
  }
};

}  // namespace

TEST_SUITE("config: inactive settings") {
  TEST_CASE_FIXTURE(ReloadedServer, "settings that the server has applied are not reported") {
    CHECK(inactive().empty());
    before.clear();  // edited in place
    CHECK(inactive().empty());
  }

  TEST_CASE_FIXTURE(ReloadedServer, "a service import without a subscription is inactive") {
    subscription.clear();
    CHECK(inactive() == "SHOP imports service pay.* from BANK as my.*");
    before.clear();
    CHECK(inactive() == "SHOP imports service pay.* from BANK as my.*");
  }

  TEST_CASE_FIXTURE(ReloadedServer, "a mapping that the server does not list is inactive") {
    detail = base::replace_all(detail, "old", "other");
    CHECK(inactive() == "SHOP maps old to new");
  }

  TEST_CASE_FIXTURE(ReloadedServer,
                    "a rejected user is inactive, unless its logins are restricted") {
    rejects_logins = true;
    CHECK(inactive() == "the password of user shop");
    shop = base::replace_all(shop, "password: p", "password: p, allowed_connection_types: [MQTT]");
    CHECK(inactive().empty());
  }

  TEST_CASE_FIXTURE(ReloadedServer, "what the previous config had is not the reload's concern") {
    before = after();
    subscription.clear();
    rejects_logins = true;
    CHECK(inactive().empty());
  }

  TEST_CASE_FIXTURE(ReloadedServer, "an import that servers do not list is not reported") {
    shop = "imports: [{ service: { account: BANK, subject: '$JS.API.INFO' } }]";
    CHECK(inactive().empty());
  }

  TEST_CASE_FIXTURE(ReloadedServer, "a question that fails shows nothing about the settings") {
    detail = "no response";
    CHECK(inactive() == "unknown");
  }
}
