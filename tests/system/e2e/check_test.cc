// SPDX-License-Identifier: Apache-2.0

// Output of `natsctl check` for a real cluster with JetStream.
#include "base/text.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/system/e2e/jetstream_client.h"
#include "tests/system/e2e/testbed.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

using e2e::JetStreamClient;
using e2e::Testbed;
using e2e::TestbedOptions;
using support::Release;

namespace {

// Three servers with the accounts APP, which has a user for natsctl, and SHOP.
TestbedOptions two_accounts(const std::string& from, const std::string& to) {
  TestbedOptions options;
  options.members = {"A", "B", "D"};
  options.from = Release::real(from);
  options.to = Release::real(to);
  options.jetstream = true;
  options.users =
      "accounts { APP { jetstream: enabled, users: [ { user: app, password: app } ] }\n"
      "           SHOP { jetstream: enabled, users: [ { user: shop, password: shop } ] } }\n"
      "no_auth_user: app";
  return options;
}

std::vector<std::string> urls_as(const Testbed& testbed, const std::string& user) {
  std::vector<std::string> urls;
  for (const auto* node : {"A", "B", "D"})
    urls.push_back(fmt::format("nats://{0}:{0}@127.0.0.1:{1}", user, testbed.client_port(node)));
  return urls;
}

}  // namespace

TEST_SUITE("e2e: check") {
  TEST_CASE("check reports JetStream data that would be lost and leaders that cannot be moved") {
    for (const std::string from : {"2.9", "2.10"}) {
      CAPTURE(from);
      const Testbed testbed(two_accounts(from, from == "2.9" ? "2.10" : "newest"));
      testbed.up();
      JetStreamClient app(urls_as(testbed, "app"));
      app.make_stream("ORDERS", 3);
      app.make_consumer("ORDERS", "SAFE");
      app.make_consumer("ORDERS", "FORGETFUL", R"({"num_replicas":1,"mem_storage":true})");
      const auto nameless = *base::Json::parse(
          R"({"stream_name":"ORDERS","config":{"ack_policy":"explicit","deliver_policy":"all",)"
          R"("mem_storage":true,"inactive_threshold":3600000000000}})");
      const auto ephemeral = app.api("CONSUMER.CREATE.ORDERS", nameless)["name"].text();
      REQUIRE(ephemeral != "");
      JetStreamClient shop(urls_as(testbed, "shop"));
      shop.make_stream("ORDERS", 3);
      shop.make_consumer("ORDERS", "SAFE");

      testbed.change_plan("policy: {", "policy: { jetstream: { keep_online: [] },");
      testbed.change_plan("use: always", "use: never");
      const auto result = testbed.natsctl({"check", testbed.plan()});
      CAPTURE(result.text);
      CHECK(result.exit_code == 3);
      CHECK(support::finds(result.text, "memory-only-data", "APP/ORDERS/FORGETFUL"));
      CHECK(support::finds(result.text, "memory-only-data", "APP/ORDERS/*"));  // the ephemeral one
      CHECK_FALSE(result.has("SAFE"));
      CHECK(support::finds(result.text, "leaders-not-moved", "SHOP"));
      CHECK_FALSE(support::finds(result.text, "leaders-not-moved", "APP"));
    }
  }
}
