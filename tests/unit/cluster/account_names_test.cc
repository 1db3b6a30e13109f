// SPDX-License-Identifier: Apache-2.0
#include "cluster/account_names.h"

#include <doctest/doctest.h>

namespace {

struct Tenants {
  // Returns the name that the account has after a server has reported it.
  std::string report(const std::string& id, const std::string& name, bool has_stream = true) {
    nats::Jsz jsz{.account_details = {{.name = name, .id = id}}};
    jsz.account_details[0].stream_detail.resize(has_stream ? 1 : 0);
    names.apply(jsz);
    return jsz.account_details[0].name;
  }

  const std::string first = "A" + std::string(55, 'B');
  const std::string second = "A" + std::string(55, 'C');
  cluster::AccountNames names;
};

}  // namespace

TEST_SUITE("cluster: account names") {
  TEST_CASE_FIXTURE(Tenants, "accounts with the same name are named by their IDs") {
    CHECK(report(first, "prod") == "prod");
    const auto revision = names.revision();
    CHECK(report(second, "prod") == second);
    CHECK(report(first, "prod") == first);
    CHECK(names.revision() > revision);
  }

  TEST_CASE_FIXTURE(Tenants, "an account without streams does not take a name away") {
    CHECK(report(first, "prod") == "prod");
    CHECK(report(second, "prod", false) == second);
    CHECK(report(first, "prod") == "prod");
    CHECK(names.revision() == 0);
  }

  TEST_CASE_FIXTURE(Tenants, "a name that would change the meaning of a path is not used") {
    for (const std::string name : {"a/b", "hub: a", "*", "a > b", "", second.c_str()}) {
      cluster::AccountNames fresh;
      nats::Jsz jsz{.account_details = {{.name = name, .id = first}}};
      fresh.apply(jsz);
      CHECK(jsz.account_details[0].name == first);
    }
    CHECK(report("a/b", "a/b") == "a/b");  // a config defines no other ID
  }

  TEST_CASE_FIXTURE(Tenants, "during a run, an account keeps its name") {
    SUBCASE("a new run") {
      CHECK(report(first, "prod") == "prod");
      names.keep({});
    }
    SUBCASE("a resumed run") {
      CHECK(report(first, "renamed") == "renamed");
      names.keep({.accounts = {{first, "prod"}}});
    }
    CHECK(report(second, "prod") == second);
    CHECK(report(first, "renamed") == "prod");
  }

  TEST_CASE_FIXTURE(Tenants, "a run whose journal has no IDs keeps the names in its keys") {
    CHECK(report(first, "team/prod") == first);
    names.keep({.streams = {{"team/prod/ORDERS", {}}}});
    CHECK(report(first, "team/prod") == "team/prod");
  }

  TEST_CASE_FIXTURE(Tenants, "health errors name a stream's account like its path does") {
    report(first, "prod");
    const auto text = "JetStream stream '" + first + " > ORDERS' is not current";
    const auto error =
        base::Json::object({{"account", first}, {"stream", "ORDERS"}, {"error", text}});
    nats::Healthz health{.error = text, .errors = base::Json(base::Json::Array{error})};
    names.apply(health);
    CHECK(health.error == "JetStream stream 'prod > ORDERS' is not current");
    CHECK(health.errors->items().at(0)["account"].text() == "prod");
  }
}
