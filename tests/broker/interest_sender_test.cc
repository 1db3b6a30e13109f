// SPDX-License-Identifier: Apache-2.0
#include "broker/cluster/route_interest_sender.h"

#include <doctest/doctest.h>

using broker::InterestRegistry;
using broker::InterestSource;
using broker::RouteInterestSender;
using broker::RoutePermission;

namespace {

// The interest sender of a route, with its output recorded. Runs on the test's thread; the worker's
// event loop does not run.
struct InterestSenderFixture {
  explicit InterestSenderFixture(const nats::SubjectPermissions& import = {},
                                 const nats::SubjectPermissions& peer = {})
      : relay(std::make_shared<RouteInterestSender>(
            workers.at(0), registry, RoutePermission(import), [this](std::string_view lines) {
              received += lines;
            })) {
    relay->start(RoutePermission(peer));
  }

  explicit InterestSenderFixture(InterestRegistry::Origins origins)
      : relay(std::make_shared<RouteInterestSender>(
            workers.at(0), registry, RoutePermission(), [this](std::string_view lines) {
              received += lines;
            })) {
    relay->start(RoutePermission(), origins);
  }

  ~InterestSenderFixture() { relay->stop(); }

  std::string take() {
    relay->flush();
    return std::exchange(received, {});
  }

  broker::Workers workers{1};
  broker::InterestRegistry registry;
  broker::AccountTable accounts;
  std::string received;
  std::shared_ptr<RouteInterestSender> relay;
};

}  // namespace

TEST_SUITE("broker: interest sender") {
  TEST_CASE("plain interest is sent when it starts and when it ends") {
    InterestSenderFixture route;
    auto& account = route.accounts.global();
    route.registry.add(account, "a.*", "");
    CHECK(route.take() == "RS+ $G a.*\r\n");
    route.registry.add(account, "a.*", "");
    CHECK(route.take().empty());
    route.registry.remove(account, "a.*", "");
    CHECK(route.take().empty());
    route.registry.remove(account, "a.*", "");
    CHECK(route.take() == "RS- $G a.*\r\n");
  }

  TEST_CASE("the size of a queue group is sent on every change") {
    InterestSenderFixture route;
    auto& account = route.accounts.global();
    route.registry.add(account, "jobs", "workers");
    route.registry.add(account, "jobs", "workers");
    CHECK(route.take() == "RS+ $G jobs workers 1\r\nRS+ $G jobs workers 2\r\n");
    route.registry.remove(account, "jobs", "workers");
    route.registry.remove(account, "jobs", "workers");
    CHECK(route.take() == "RS+ $G jobs workers 1\r\nRS- $G jobs workers\r\n");
  }

  TEST_CASE("interest that import or export permissions deny is not sent") {
    InterestSenderFixture route({.allow = {"in.>"}, .deny = {"in.secret"}},
                                {.allow = {}, .deny = {"in.theirs"}});
    auto& account = route.accounts.global();
    for (const char* subject : {"out", "in.secret", "in.theirs", "in.a"})
      route.registry.add(account, subject, "");
    CHECK(route.take() == "RS+ $G in.a\r\n");
    route.relay->set_peer_export({});
    CHECK(route.take() == "RS+ $G in.theirs\r\n");
  }

  TEST_CASE("leaf node interest is sent with its origin if the peer supports that") {
    InterestSenderFixture route(InterestRegistry::Origins::separate);
    auto& account = route.accounts.global();
    const InterestSource leaf{InterestSource::Kind::leaf, nullptr, "EDGE"};
    route.registry.add(account, "a", "");
    route.registry.add(account, "a", "", leaf);
    route.registry.add(account, "b", "q", leaf, 2);
    CHECK(route.take() == "RS+ $G a\r\nLS+ EDGE $G a\r\nLS+ EDGE $G b q 2\r\n");
    route.registry.remove(account, "a", "", leaf);
    route.registry.remove(account, "a", "");
    CHECK(route.take() == "LS- EDGE $G a\r\nRS- $G a\r\n");
  }

  TEST_CASE("leaf node interest is merged with other interest if the peer has no origins") {
    InterestSenderFixture route;
    auto& account = route.accounts.global();
    const InterestSource leaf{InterestSource::Kind::leaf, nullptr, "EDGE"};
    route.registry.add(account, "a", "");
    route.registry.add(account, "a", "", leaf);
    route.registry.remove(account, "a", "");
    CHECK(route.take() == "RS+ $G a\r\n");
    route.registry.remove(account, "a", "", leaf);
    CHECK(route.take() == "RS- $G a\r\n");
  }

  TEST_CASE("interest is sent for accounts added to a route, not for removed ones") {
    InterestSenderFixture route;
    auto& red = route.accounts.add("RED");
    const auto with = [](std::vector<std::string> own, broker::PoolSlot place) {
      return broker::RouteAccounts(std::make_shared<const broker::RoutePool>(
                                       broker::RoutePool{.size = 1, .accounts = std::move(own)}),
                                   std::move(place));
    };
    route.relay->set_accounts(with({"RED"}, {}));
    route.registry.add(red, "a", "");
    route.registry.add(route.accounts.global(), "b", "");
    CHECK(route.take() == "RS+ $G b\r\n");
    route.relay->set_accounts(with({}, {}));
    CHECK(route.take() == "RS+ RED a\r\n");
    route.relay->set_accounts(with({"RED"}, {}));
    CHECK(route.take().empty());
    route.relay->set_accounts(with({"RED"}, {.account = "RED"}));
    CHECK(route.take() == "RS+ a\r\n");
  }

  TEST_CASE("a stopped interest sender sends nothing") {
    InterestSenderFixture route;
    route.relay->stop();
    route.registry.add(route.accounts.global(), "a", "");
    CHECK(route.take().empty());
  }
}
