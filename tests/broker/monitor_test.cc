// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"
#include "tests/broker/json_shape.h"
#include "tests/broker/leaf_pair.h"
#include "tests/broker/mesh.h"
#include "tests/support/eventually.h"
#include "tests/support/ports.h"

#include <csignal>
#include <set>

#include <doctest/doctest.h>

using base::Json;
using support::difference;
using support::http_get;
using support::Release;
using support::ServerProcess;
using support::Wire;

namespace {

// The same setup for each server: two members, and several clients: one has subscriptions, one has
// published, one has disconnected.
class MonitorFixture {
 public:
  explicit MonitorFixture(const Release& release)
      : server_(settings("A", release)), peer_(with_route("B", release, server_)) {
    support::wait_for_remotes(server_, 1);
    const std::string about =
        R"("verbose":false,"lang":"c","version":"3.4.1","user":"ann","pass":"a")";
    listener_.emplace(Wire::client(server_.port(), "{\"name\":\"listener\"," + about + "}"));
    listener_->send("SUB greetings 1");
    listener_->send("SUB jobs workers 2");
    listener_->send("UNSUB 2 5");
    listener_->sync();
    speaker_.emplace(Wire::client(server_.port(), "{\"name\":\"speaker\"," + about + "}"));
    speaker_->send_raw("PUB greetings 2\r\nhi\r\n");
    speaker_->sync();
    Wire gone = Wire::client(server_.port(), "{\"name\":\"gone\"," + about + "}");
    gone.finish();
    gone.closed();
    support::eventually("the closed client is listed", [&] {
      return http_get(server_.monitor_port(), "/connz?state=closed&auth=1")
                 .json()
                 .dump()
                 .find("gone") != std::string::npos;
    });
  }

  support::HttpResponse get(const std::string& path) const {
    return http_get(server_.monitor_port(), path);
  }

  const ServerProcess& server() const { return server_; }

 private:
  static support::ServerSettings settings(const std::string& name, const Release& release) {
    support::ServerSettings settings = support::member(name, release);
    settings.cluster_name = "X";
    settings.config = "authorization { users: [ { user: ann, password: a } ] }\n";
    return settings;
  }

  static support::ServerSettings with_route(const std::string& name,
                                            const Release& release,
                                            const ServerProcess& to) {
    support::ServerSettings result = settings(name, release);
    result.routes = {to.cluster_port()};
    return result;
  }

  ServerProcess server_;
  ServerProcess peer_;
  std::optional<Wire> listener_;
  std::optional<Wire> speaker_;
};

// These lists include the servers' own system subscriptions, which depend on their features
// (JetStream), so only the clients' part is compared.
Json without_system(const Json& subsz) {
  Json result = subsz;
  Json list = Json::array();
  for (const Json& item : subsz["subscriptions_list"].items()) {
    if (!item["subject"].text().starts_with("$SYS")) list.push(item);
  }
  result.set("subscriptions_list", list);
  return result;
}

// The round-trip time of a route is first measured about a second after it is established.
void wait_for_rtt(const MonitorFixture& fixture) {
  support::eventually("the route's round trip is measured", [&] {
    const Json routez = fixture.get("/routez").json();
    return !routez["routes"].items().front()["rtt"].text().empty();
  });
}

// Returns the elements of an unordered list, or the fields of an object.
std::multiset<std::string> sorted(const Json& list) {
  std::multiset<std::string> items;
  for (const Json& item : list.items())
    items.insert(item.dump());
  for (const auto& [name, value] : list.fields())
    items.insert(name + value.dump());
  return items;
}

std::vector<std::string> names(const Json& connz) {
  std::vector<std::string> result;
  for (const Json& client : connz["connections"].items())
    result.push_back(client["name"].text());
  return result;
}

}  // namespace

TEST_SUITE("broker: monitor") {
  TEST_CASE("every page has the fields and types of nats-server 2.10") {
    const MonitorFixture ours(Release::broker());
    const MonitorFixture theirs(Release::real("2.10"));
    for (const std::string path : {"/varz",
                                   "/connz",
                                   "/connz?auth=1",
                                   "/connz?subs=1",
                                   "/connz?subs=detail&auth=1",
                                   "/connz?state=closed",
                                   "/connz?state=any&auth=true",
                                   "/connz?cid=99999",
                                   "/subsz",
                                   "/accountz",
                                   "/leafz",
                                   "/gatewayz",
                                   "/jsz",
                                   "/healthz",
                                   "/healthz?details=1",
                                   "/ipqueuesz",
                                   "/ipqueuesz?all=1&queues=SendQ"}) {
      CAPTURE(path);
      const auto mine = ours.get(path);
      const auto real = theirs.get(path);
      CHECK(mine.status == real.status);
      CHECK(difference(mine.json(), real.json()) == "");
    }
    CHECK(difference(without_system(ours.get("/subsz?subs=1").json()),
                     without_system(theirs.get("/subsz?subs=1").json())) == "");
  }

  TEST_CASE("/leafz and other leaf node fields match nats-server 2.10") {
    struct Pair {
      explicit Pair(const Release& release)
          : hub(support::hub_settings("HUB", release, port)),
            spoke(support::spoke_settings(
                "SPOKE", release, {port}, "deny_imports: a, compression: off")) {
        support::wait_for_leafs(hub, 1);
        support::wait_for_leafs(spoke, 1);
        // Waits for interest of the peer and for the round-trip time.
        for (const ServerProcess* each : {&hub, &spoke}) {
          support::eventually("the round trip is measured", [&] {
            const Json leaf = http_get(each->monitor_port(), "/leafz").json()["leafs"].items()[0];
            return leaf["rtt"].text() != "0s" && leaf["subscriptions"].integer() > 0;
          });
        }
      }

      int port = support::free_port();
      ServerProcess hub;
      ServerProcess spoke;
    };

    const Pair ours(Release::broker());
    const Pair theirs(Release::real("2.10"));
    for (const auto& [mine, real] :
         {std::pair(&ours.hub, &theirs.hub), {&ours.spoke, &theirs.spoke}}) {
      for (const char* path : {"/leafz", "/leafz?subs=1", "/leafz?acc=$G", "/leafz?acc=none"}) {
        CAPTURE(mine->name());
        CAPTURE(path);
        const Json us = http_get(mine->monitor_port(), path).json();
        const Json them = http_get(real->monitor_port(), path).json();
        CHECK(difference(us, them) == "");
      }
      const Json us = http_get(mine->monitor_port(), "/varz").json()["leaf"];
      const Json them = http_get(real->monitor_port(), "/varz").json()["leaf"];
      CHECK(difference(us, them) == "");
    }
    CHECK(http_get(ours.hub.monitor_port(), "/leafz?subs=maybe").status == 400);
    const Json leaf = http_get(ours.spoke.monitor_port(), "/leafz").json()["leafs"].items()[0];
    CHECK(leaf["is_spoke"].boolean());
    CHECK(leaf["name"].text() == "HUB");
  }

  TEST_CASE("/accountz shows what an account shares and maps, as nats-server 2.10 does") {
    support::ServerSettings settings = support::member("A");
    settings.clustered = false;
    settings.config = R"(
      mappings: { foo: [ {destination: bar, weight: 20}, {destination: baz, weight: 30, cluster: X} ] }
      accounts {
        A: { users: [ { user: ann, password: a } ]
             exports: [ { stream: "st.>" }, { stream: pr, accounts: [B] }
                        { service: svc, latency: times, threshold: 5s }, { service: "map.*.*" }
                        { service: more, response_type: stream, accounts: [B] } ] }
        B: { users: [ { user: ben, password: b } ]
             imports: [ { stream: { account: A, subject: "st.>" }, prefix: p }
                        { service: { account: A, subject: svc }, to: my.svc, share: true }
                        { service: { account: A, subject: "map.*.*" }, to: "my.$2.$1" } ] }
      })";
    const ServerProcess ours(settings);
    settings.release = Release::real("2.10");
    const ServerProcess theirs(settings);
    for (const char* account : {"A", "B", "$G", "$SYS"}) {
      CAPTURE(account);
      const std::string path = std::string("/accountz?acc=") + account;
      const Json mine = http_get(ours.monitor_port(), path).json()["account_detail"];
      const Json real = http_get(theirs.monitor_port(), path).json()["account_detail"];
      CHECK(difference(mine, real) == "");
      for (const char* list : {"exports", "imports", "mappings"}) {
        CAPTURE(list);
        CHECK(sorted(mine[list]) == sorted(real[list]));
      }
    }
  }

  TEST_CASE("/routez has the fields and types of nats-server 2.10") {
    const MonitorFixture ours(Release::broker());
    const MonitorFixture theirs(Release::real("2.10"));
    wait_for_rtt(ours);
    wait_for_rtt(theirs);
    CHECK(difference(ours.get("/routez").json(), theirs.get("/routez").json()) == "");
  }

  TEST_CASE("errors for invalid queries match nats-server's") {
    const MonitorFixture ours(Release::broker());
    const MonitorFixture theirs(Release::real("2.10"));
    for (const std::string path : {"/connz?subs=zz",
                                   "/connz?limit=abc",
                                   "/connz?offset=x",
                                   "/connz?cid=x",
                                   "/connz?state=zz",
                                   "/connz?sort=zz",
                                   "/connz?sort=stop",
                                   "/connz?sort=reason",
                                   "/connz?auth=maybe",
                                   "/subsz?test=a.*",
                                   "/subsz?limit=x",
                                   "/accountz?acc=zz",
                                   "/healthz?js-enabled=zz",
                                   "/jsz?leader-only=1",
                                   "/raftz",
                                   "/nope",
                                   "/varz/"}) {
      CAPTURE(path);
      const auto mine = ours.get(path);
      const auto real = theirs.get(path);
      CHECK(mine.status == real.status);
      CHECK(mine.body == real.body);
    }
  }

  TEST_CASE("clients are sorted as nats-server sorts them") {
    const MonitorFixture ours(Release::broker());
    const MonitorFixture theirs(Release::real("2.10"));
    for (const std::string sort :
         {"cid", "start", "subs", "msgs_to", "msgs_from", "bytes_to", "bytes_from", "uptime"}) {
      CAPTURE(sort);
      const std::string path = "/connz?sort=" + sort;
      CHECK(base::join(names(ours.get(path).json()), ", ") ==
            base::join(names(theirs.get(path).json()), ", "));
    }
    CHECK(names(ours.get("/connz?limit=1&offset=1").json()) ==
          names(theirs.get("/connz?limit=1&offset=1").json()));
    CHECK(names(ours.get("/connz?user=ann&state=any").json()) ==
          names(theirs.get("/connz?user=ann&auth=1&state=any").json()));
  }

  TEST_CASE("counters match the actual traffic") {
    const MonitorFixture fixture(Release::broker());
    const Json varz = fixture.get("/varz").json();
    CHECK(varz["version"].text() == Release::broker().version);
    CHECK(varz["connections"].integer() == 2);
    CHECK(varz["remotes"].integer() == 1);
    CHECK(varz["auth_required"].boolean());
    CHECK(varz["subscriptions"].integer() >= 2);  // includes those of the server itself
    CHECK(varz["mem"].integer() > 1'000'000);
    const Json subsz = fixture.get("/subsz?subs=1&limit=1").json();
    CHECK(subsz["total"].integer() == 1);  // number of listed ones, as in nats-server
    const Json connz = fixture.get("/connz?subs=detail&auth=1").json();
    CHECK(connz["total"].integer() == 2);
    const Json& listener = connz["connections"].items()[0];
    CHECK(listener["authorized_user"].text() == "ann");
    CHECK(listener["out_msgs"].integer() == 1);
    CHECK(listener["out_bytes"].integer() == 2);
    CHECK(listener["subscriptions"].integer() == 2);
    CHECK(fixture.get("/connz?state=closed").json()["connections"].items()[0]["reason"].text() ==
          "Client Closed");
  }

  TEST_CASE("a request to the server counts as inbound, and only its response as outbound") {
    for (const Release& release : {Release::broker(), Release::real("2.10")}) {
      CAPTURE(release.binary.string());
      const ServerProcess server({.release = release, .monitored = true});
      Wire client = Wire::client(server.port());
      client.send("SUB answers 1");
      client.send_raw("PUB answers 2\r\nhi\r\nPUB $SYS.REQ.USER.INFO answers 0\r\n\r\n");
      client.line_with("MSG answers 1 2");
      client.line_with("MSG answers 1");
      Json varz;
      support::eventually("the delivered messages are counted", [&] {
        varz = http_get(server.monitor_port(), "/varz").json();
        return varz["in_msgs"].integer() >= 2 && varz["out_msgs"].integer() >= 2;
      });
      CHECK(varz["in_msgs"].integer() == 2);
      CHECK(varz["out_msgs"].integer() == 2);
    }
  }

  TEST_CASE("a connection is listed as no_auth_user only after it has sent something") {
    for (const Release& release : {Release::broker(), Release::real("2.10")}) {
      CAPTURE(release.binary.string());
      support::ServerSettings settings{.release = release, .monitored = true};
      settings.config =
          "accounts { APP { users: [ { user: app } ] } }\n"
          "no_auth_user: app\nauthorization { timeout: 60 }";
      const ServerProcess server(settings);
      Wire client(server.port());
      client.line_with("INFO");
      const auto listed_user = [&] {
        Json listed;
        support::eventually("the connection is listed", [&] {
          listed = http_get(server.monitor_port(), "/connz?auth=1").json()["connections"];
          return listed.items().size() == 1;
        });
        return std::string(listed.items()[0]["authorized_user"].text());
      };
      CHECK(listed_user() == "");
      client.send_raw("CONNECT {}\r\nPING\r\n");
      client.line_with("PONG");
      CHECK(listed_user() == "app");
    }
  }

  TEST_CASE("HTTP requests are counted under the endpoint's primary name, some not at all") {
    for (const Release& release : {Release::broker(), Release::real("2.10")}) {
      CAPTURE(release.binary.string());
      const ServerProcess server({.release = release, .monitored = true});
      for (const char* path : {"/subscriptionsz", "/subsz", "/ipqueuesz", "/stacksz", "/raftz"})
        http_get(server.monitor_port(), path);
      const Json counts = http_get(server.monitor_port(), "/varz").json()["http_req_stats"];
      CHECK(counts["/subsz"].integer() == 2);
      for (const char* path : {"/subscriptionsz", "/ipqueuesz", "/stacksz", "/raftz"})
        CHECK(counts.find(path) == nullptr);
    }
  }

  TEST_CASE("/subsz counts subscriptions and match lookups") {
    for (const Release& release : {Release::broker(), Release::real("2.10")}) {
      CAPTURE(release.binary.string());
      const ServerProcess server({.release = release, .monitored = true});
      const auto counts = [&](const char* name) {
        return http_get(server.monitor_port(), "/subsz?acc=$G").json()[name].integer();
      };
      const auto inserts = counts("num_inserts");
      const auto removes = counts("num_removes");
      Wire client = Wire::client(server.port());
      client.send_raw("SUB a 1\r\nSUB b 2\r\nUNSUB 2\r\nPUB a 0\r\n\r\n");
      client.sync();
      CHECK(counts("num_inserts") == inserts + 2);
      CHECK(counts("num_removes") == removes + 1);
      CHECK(counts("num_matches") == 1);
      CHECK(counts("num_cache") == 1);
      CHECK(counts("max_fanout") == 1);
    }
  }

  TEST_CASE("/subsz lists local subscriptions on request, and no remote ones") {
    for (const Release& release : {Release::broker(), Release::real("2.10")}) {
      CAPTURE(release.binary.string());
      const ServerProcess server(support::member("A", release));
      support::ServerSettings beside = support::member("B", release);
      beside.routes = {server.cluster_port()};
      const ServerProcess peer(beside);
      support::wait_for_all_routes(server, peer);
      const auto subsz = [&](const std::string& query) {
        return http_get(server.monitor_port(), "/subsz?acc=$G" + query).json();
      };
      Wire here = Wire::client(server.port());
      here.send("SUB greetings 1");
      here.sync();
      const auto alone = subsz("")["num_subscriptions"].integer();
      Wire there = Wire::client(peer.port());
      there.send("SUB greetings 1");
      support::eventually("the other's interest is known",
                          [&] { return subsz("")["num_subscriptions"].integer() == alone + 1; });
      CHECK(subsz("&subs=1&test=greetings")["subscriptions_list"].items().size() == 1);
      CHECK(subsz("&test=greetings")["subscriptions_list"].is_null());
    }
  }

  TEST_CASE("monitoring responds in lame duck mode") {
    support::ServerSettings settings;
    settings.monitored = true;
    settings.config = "lame_duck_duration: \"30s\"\nlame_duck_grace_period: \"2s\"\n";
    ServerProcess server(settings);
    Wire client = Wire::client(server.port());
    CHECK(http_get(server.monitor_port(), "/healthz").status == 200);
    server.signal(SIGUSR2);
    support::eventually("not healthy any more",
                        [&] { return http_get(server.monitor_port(), "/healthz").status == 500; });
    CHECK(http_get(server.monitor_port(), "/healthz").json()["status"].text() == "error");
    CHECK(http_get(server.monitor_port(), "/varz").json()["connections"].integer() == 1);
    CHECK(server.wait_for_exit() == 0);
  }

  TEST_CASE("a monitoring port in use fails the start with an error") {
    ServerProcess first({.monitored = true});
    support::ServerSettings second;
    second.name = "B";
    second.monitored = true;
    second.monitor_port = first.monitor_port();
    second.may_fail = true;
    ServerProcess server(second);
    CHECK(server.wait_for_exit() == 1);
    CHECK(server.log().find("bind: address already in use") != std::string::npos);
  }
}
