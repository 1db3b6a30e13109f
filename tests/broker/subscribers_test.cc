// SPDX-License-Identifier: Apache-2.0

// Subscriber counts for an account that imports $SYS.DEBUG.SUBSCRIBERS.
#include "tests/broker/leaf_pair.h"
#include "tests/broker/super_cluster.h"

#include <doctest/doctest.h>

using support::Release;
using support::ServerProcess;
using support::Wire;

namespace {

constexpr char kCountedAccounts[] = R"(
accounts {
  SYS: { users: [ { user: sys, password: s } ]
         exports: [ { service: "$SYS.DEBUG.SUBSCRIBERS" } ] }
  A: { users: [ { user: ann, password: a } ]
       imports: [ { service: { account: SYS, subject: "$SYS.DEBUG.SUBSCRIBERS" }, to: count } ] }
}
system_account: SYS
)";

Wire ann_at(const ServerProcess& server) {
  return Wire::client(server.port(), R"({"verbose":false,"user":"ann","pass":"a"})");
}

Wire with_subscription(Wire client, const std::string& subscription) {
  client.send("SUB " + subscription);
  client.sync();
  return client;
}

std::string request_count(Wire& requester, const std::string& what) {
  requester.send_raw("PUB count inbox " + std::to_string(what.size()) + "\r\n" + what + "\r\n");
  requester.line_with("MSG inbox 1 ");
  return requester.line();
}

// Servers publish their client counts per account periodically.
void wait_for_count(Wire& requester, const std::string& what, const std::string& expected) {
  support::eventually(what + " is counted",
                      [&] { return request_count(requester, what) == expected; });
}

void on_each_kind(const std::function<void(const Release&)>& check) {
  for (const Release& release : {Release::broker(), Release::real("2.10")}) {
    CAPTURE(release.binary.string());
    check(release);
  }
}

}  // namespace

TEST_SUITE("broker: subscribers") {
  TEST_CASE("subscribers in other clusters are counted") {
    on_each_kind([](const Release& release) {
      const support::Region east("EAST");
      const support::Region west("WEST");
      auto remote = support::first_of(west, "B", {}, release);
      auto near = support::first_of(east, "A", {&west}, release);
      remote.config += kCountedAccounts;
      near.config += kCountedAccounts;
      const ServerProcess b(remote);
      const ServerProcess a(near);
      support::wait_for_gateways(a, {"WEST"});
      support::wait_for_gateways(b, {"EAST"});
      const Wire plain = with_subscription(ann_at(b), "news.eu 1");
      const Wire member = with_subscription(ann_at(b), "news.* workers 1");
      Wire requester = with_subscription(ann_at(a), "inbox 1");
      wait_for_count(requester, "news.eu", "2");
      CHECK(request_count(requester, "news.eu workers") == "1");
    });
  }

  TEST_CASE("subscribers behind leaf nodes are counted") {
    on_each_kind([](const Release& release) {
      const int port = support::free_port();
      const std::string account = "authorization { account: A }";
      const ServerProcess hub(
          support::hub_settings("HUB", release, port, account, kCountedAccounts));
      const ServerProcess spoke(support::spoke_settings("EDGE", release, {port}));
      support::wait_for_leafs(hub, 1);
      const Wire there = with_subscription(Wire::client(spoke.port()), "news 1");
      const Wire here = with_subscription(ann_at(hub), "news 1");
      Wire requester = with_subscription(ann_at(hub), "inbox 1");
      wait_for_count(requester, "news", "2");
    });
  }

  TEST_CASE("servers without clients of the account are not waited for") {
    on_each_kind([](const Release& release) {
      auto first = support::member("A", release);
      first.config = kCountedAccounts;
      const ServerProcess a(first);
      auto second = support::member("B", release);
      second.config = kCountedAccounts;
      second.routes = {a.cluster_port()};
      const ServerProcess b(second);
      support::wait_for_remotes(a, 1);
      Wire requester = with_subscription(ann_at(a), "inbox 1");
      support::eventually("an answer in less than the half second that others have", [&] {
        const auto requested_at = std::chrono::steady_clock::now();
        CHECK(request_count(requester, "news") == "0");
        return std::chrono::steady_clock::now() - requested_at < std::chrono::milliseconds(400);
      });
    });
  }
}
