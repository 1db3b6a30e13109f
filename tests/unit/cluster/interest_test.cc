// SPDX-License-Identifier: Apache-2.0
#include "cluster/interest.h"

#include <doctest/doctest.h>

using cluster::Interest;
using cluster::MissingInterest;
using cluster::Subscription;

namespace {

const Subscription kOrders{"APP", "orders"};
const cluster::Subscriber kClient{.account = "APP", .cid = 7};

Interest server(const std::string& id) {
  return {.server_id = id, .accounts = {"APP"}, .of_others = {{"1", {}}, {"2", {}}}};
}

}  // namespace

TEST_CASE("a subscription that has not propagated over a route is reported as missing") {
  std::map<std::string, Interest> cluster = {{"A", server("1")}, {"B", server("2")}};
  CHECK(cluster::missing_interest(cluster).empty());
  cluster["A"].own[kOrders] = {kClient};
  CHECK(cluster::missing_interest(cluster) ==
        std::set<MissingInterest>{{"A", "B", kOrders, kClient}});
  cluster["B"].of_others["1"] = {cluster::fingerprint_of(kOrders)};
  CHECK(cluster::missing_interest(cluster).empty());
}

TEST_CASE("interest is not expected for unknown accounts or denied subjects") {
  std::map<std::string, Interest> cluster = {{"A", server("1")}, {"B", server("2")}};
  cluster["A"].own[{"EDGE", "edge"}] = {kClient};
  CHECK(cluster::missing_interest(cluster).empty());
  cluster["B"].accounts.insert("EDGE");
  CHECK(cluster::missing_interest(cluster).size() == 1);
  cluster["B"].filters = {{.allow = {"*"}, .deny = {"other", "edge.>"}}};
  CHECK(cluster::missing_interest(cluster).size() == 1);
  cluster["B"].filters = {{.allow = {}, .deny = {"*"}}};
  CHECK(cluster::missing_interest(cluster).empty());
  cluster["B"].filters = {{.allow = {"other"}, .deny = {}}};
  CHECK(cluster::missing_interest(cluster).empty());
  cluster["B"].filters.clear();
  cluster["B"].of_others.erase("1");  // covered by the condition full-mesh
  CHECK(cluster::missing_interest(cluster).empty());
}

TEST_CASE("a subscription that has not propagated over a gateway is reported as missing") {
  const auto of_cluster = [](const std::string& id, const std::string& name) {
    return Interest{.server_id = id, .accounts = {"APP"}, .gateway = name};
  };
  std::map<std::string, Interest> servers = {{"A", of_cluster("1", "east")},
                                             {"B", of_cluster("2", "east")},
                                             {"W", of_cluster("3", "west")}};
  servers["A"].own[kOrders] = {kClient};
  CHECK(cluster::missing_interest(servers).empty());  // covered by the condition gateways-connected
  servers["W"].of_gateways["east"]["APP"] = {"other"};
  CHECK(cluster::missing_interest(servers) ==
        std::set<MissingInterest>{{"A", "W", kOrders, kClient}});
  SUBCASE("it arrives") {
    servers["W"].of_gateways["east"]["APP"].insert("orders");
  }
  SUBCASE("the account is still being rolled out") {
    servers["B"].accounts.clear();
  }
  CHECK(cluster::missing_interest(servers).empty());
}
