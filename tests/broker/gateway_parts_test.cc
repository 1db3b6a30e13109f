// SPDX-License-Identifier: Apache-2.0
#include "broker/accounts/recent_interest.h"
#include "broker/dispatch/name_hash.h"
#include "broker/dispatch/reply_route_cache.h"
#include "broker/dispatch/routed_reply_table.h"
#include "broker/gateway/known_clusters.h"

#include <doctest/doctest.h>

using namespace broker;

namespace {

using Urls = std::vector<std::string>;

GatewaySettings settings() {
  GatewaySettings settings;
  settings.name = "EAST";
  settings.port = 7222;
  settings.remotes = {{.name = "WEST", .urls = {*nats::Url::parse("nats://u:p@w1:7222")}},
                      {.name = "EAST", .urls = {*nats::Url::parse("nats://e1:7222")}}};
  return settings;
}

std::shared_ptr<Subscription> expected(const std::string& subject) {
  auto subscription = std::make_shared<Subscription>();
  subscription->subject = subject;
  return subscription;
}

std::shared_ptr<ConnectionHandle> connection() {
  return std::make_shared<ConnectionHandle>(ConnectionHandle::Kind::gateway, 0, 1, "gid:1", 1);
}

}  // namespace

TEST_SUITE("broker: parts of gateways") {
  TEST_CASE("the local cluster is not dialed even if it is configured") {
    const KnownClusters known(settings());
    REQUIRE(known.all().size() == 1);
    CHECK(known.all().front().name == "WEST");
    CHECK(known.all().front().configured);
    CHECK_FALSE(known.find("EAST"));
  }

  TEST_CASE("a gossiped cluster is added once, and its URLs are merged") {
    KnownClusters known(settings());
    CHECK(known.on_gossip("NORTH", {"n1:7222"}));
    CHECK_FALSE(known.on_gossip("NORTH", {"n2:7222", "n1:7222"}));
    CHECK(addresses(*known.find("NORTH")) == Urls{"n1:7222", "n2:7222"});
    CHECK_FALSE(known.find("NORTH")->configured);
    CHECK_FALSE(known.on_gossip("EAST", {"e2:7222"}));
    CHECK_FALSE(known.on_gossip("SOUTH", {}));
    CHECK_FALSE(known.on_gossip("SOUTH", {"no address"}));
    CHECK_FALSE(known.find("SOUTH"));
  }

  TEST_CASE("a cluster's own URLs replace gossiped ones, but not configured ones") {
    KnownClusters known(settings());
    known.on_gossip("WEST", {"old:7222"});
    known.update("WEST", {"w2:7222", "w1:7222"});
    CHECK(addresses(*known.find("WEST")) == Urls{"w1:7222", "w2:7222"});
    CHECK(known.find("WEST")->urls.front().password == "p");
  }

  TEST_CASE("discovered clusters can be removed, configured ones cannot") {
    KnownClusters known(settings());
    known.on_gossip("NORTH", {"n1:7222"});
    known.remove("NORTH");
    known.remove("WEST");
    CHECK_FALSE(known.find("NORTH"));
    CHECK(known.find("WEST"));
    CHECK(known.on_gossip("NORTH", {"n1:7222"}));
  }

  TEST_CASE("a routed reply contains the cluster, the server and the original subject") {
    const auto reply = parse_routed_reply("_GR_.abcdef.ghijkl._INBOX.7.x");
    REQUIRE(reply);
    CHECK(reply->cluster == "abcdef");
    CHECK(reply->server == "ghijkl");
    CHECK(reply->subject == "_INBOX.7.x");
    for (const char* none : {"", "_INBOX.7", "_GR_.", "_GR_.abcdef.ghijkl.", "_R_.abcdef.ghijkl.x"})
      CHECK_FALSE(parse_routed_reply(none));
  }

  TEST_CASE("routed replies are resolved by name hashes") {
    RoutedReplyTable remote;
    CHECK_FALSE(remote.enabled());
    remote.set_up("EAST", "NME");
    CHECK(remote.enabled());
    CHECK(remote.prefix() == "_GR_." + name_hash("EAST", 6) + "." + name_hash("NME", 6) + ".");
    const std::string subject = remote.prefix() + "inbox";
    const auto mine = parse_routed_reply(subject);
    REQUIRE(mine);
    CHECK(remote.is_our_cluster(*mine));
    CHECK(remote.is_this_server(*mine));
    const auto west = connection();
    const auto peer = connection();
    remote.add_cluster("WEST", west);
    remote.add_server("NPEER", peer);
    CHECK(remote.cluster(name_hash("WEST", 6)) == west);
    CHECK(remote.server(name_hash("NPEER", 6)) == peer);
    CHECK(remote.cluster(name_hash("NPEER", 6)) == nullptr);
    remote.remove(*west);
    CHECK(remote.cluster(name_hash("WEST", 6)) == nullptr);
    CHECK(remote.server(name_hash("NPEER", 6)) == peer);
  }

  // Observed with real servers: "$SYS.LATENCY.M2.TPEvOT1J" belongs to the server named B1.
  TEST_CASE("name hashes are the same on every server") {
    CHECK(name_hash("B1", 8) == "TPEvOT1J");
    CHECK(name_hash("WEST", 6) == "KOMZkc");
  }

  TEST_CASE("a routed reply is cached for two seconds, and renewed on use") {
    ReplyRouteCache routes;
    const base::Time begin{};
    const auto at = [&](int milliseconds) {
      return begin + std::chrono::milliseconds(milliseconds);
    };
    CHECK_FALSE(routes.find("inbox", at(0)));
    routes.remember("inbox", "_GR_.a.b.inbox", at(0));
    routes.remember("other", "_GR_.a.b.other", at(1000));
    CHECK(routes.find("inbox", at(1999)) == "_GR_.a.b.inbox");
    CHECK_FALSE(routes.find("inbox", at(2000)));
    CHECK(routes.find("other", at(2000)) == "_GR_.a.b.other");
    routes.remember("other", "_GR_.c.d.other", at(2500));
    CHECK(routes.find("other", at(3500)) == "_GR_.c.d.other");
    CHECK_FALSE(routes.find("other", at(4500)));
  }

  TEST_CASE("a subscription is recent for two seconds, or until it ends") {
    RecentInterest recent;
    const base::Time begin{};
    const auto at = [&](int milliseconds) {
      return begin + std::chrono::milliseconds(milliseconds);
    };
    CHECK_FALSE(recent.has("inbox.1", at(0)));
    recent.add(expected("inbox.*"), at(0));
    const auto short_lived = expected("other");
    recent.add(short_lived, at(1000));
    CHECK(recent.has("inbox.1", at(1999)));
    CHECK_FALSE(recent.has("inbox.1.2", at(1999)));
    CHECK(recent.has("other", at(1999)));
    CHECK_FALSE(recent.has("inbox.1", at(2000)));
    CHECK(recent.has("other", at(2000)));
    short_lived->closed = true;
    CHECK_FALSE(recent.has("other", at(2001)));
  }
}
