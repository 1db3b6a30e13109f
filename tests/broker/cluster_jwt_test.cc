// SPDX-License-Identifier: Apache-2.0
#include "tests/broker/mesh.h"
#include "tests/support/jwt_issuer.h"

#include <filesystem>
#include <set>

#include <doctest/doctest.h>

using support::JwtIssuer;
using support::Release;
using support::ServerProcess;
using support::ServerSettings;
using support::TempDir;
using support::Wire;

// Two servers of one cluster, each with a JWT directory, which they synchronize.

namespace {

constexpr const char* kLimits =
    R"("limits":{"subs":-1,"data":-1,"payload":-1,"imports":-1,"exports":-1,"wildcards":true,"conn":-1,"leaf":-1})";

class Pair {
 public:
  Pair(const Release& first, const Release& second) {
    const auto account = [](const std::string& name, const std::string& key) {
      return "jwt| " + name + " by op {\"sub\":\"@" + key + "@\",\"name\":\"" + key +
             "\",\"nats\":{\"type\":\"account\",\"version\":2," + kLimits + "}}";
    };
    for (
        const std::string& line : {
            std::string("key| op operator"),
            std::string("key| sys account"),
            std::string("key| acme account"),
            std::string("key| blue account"),
            std::string("key| ann user"),
            std::string(
                R"(jwt| op_jwt by op {"sub":"@op@","nats":{"type":"operator","version":2,"system_account":"@sys@"}})"),
            account("sys_jwt", "sys"),
            account("acme_jwt", "acme"),
            account("blue_jwt", "blue"),
            user("root_jwt", "sys"),
            user("ann_jwt", "acme"),
            user("bob_jwt", "blue"),
        }) {
      REQUIRE(jwt_issuer_.define(line));
    }
    a_.emplace(
        settings("A", first, "resolver_preload { @sys@: '@sys_jwt@', @acme@: '@acme_jwt@' }"));
    ServerSettings other = settings("B", second, "");
    other.routes = {a_->cluster_port()};
    b_.emplace(std::move(other));
    support::wait_for_all_routes(*a_, *b_);
  }

  ServerProcess& a() { return *a_; }

  ServerProcess& b() { return *b_; }

  // Connects with this JWT. Returns the connection and the server's response, "PONG" or an error.
  std::pair<Wire, std::string> enter(const ServerProcess& server, const std::string& jwt) {
    Wire wire(server.port());
    const std::string nonce = wire.info()["nonce"].text();
    wire.send(jwt_issuer_.filled(
        "CONNECT {\"verbose\":false,\"jwt\":\"@" + jwt + "@\",\"sig\":\"@sign ann@\"}", nonce));
    wire.send("PING");
    std::string received = wire.line_with_any({"PONG", "-ERR"});
    return {std::move(wire), std::move(received)};
  }

  std::filesystem::path file(const std::string& server, const std::string& key) const {
    return dir_ / server / (jwt_issuer_.filled("@" + key + "@") + ".jwt");
  }

  void publish(Wire& wire, const std::string& subject, const std::string& jwt) const {
    const std::string token = jwt_issuer_.filled("@" + jwt + "@");
    wire.send(jwt_issuer_.filled("PUB " + subject + " " + std::to_string(token.size())));
    wire.send(token);
  }

  std::string name_of(const std::string& key) const { return jwt_issuer_.filled("@" + key + "@"); }

  void define(const std::string& line) { REQUIRE(jwt_issuer_.define(line)); }

 private:
  static std::string user(const std::string& name, const std::string& account) {
    return "jwt| " + name + " by " + account +
           R"( {"sub":"@ann@","nats":{"type":"user","version":2,"subs":-1,"data":-1,"payload":-1}})";
  }

  ServerSettings settings(const std::string& name,
                          const Release& release,
                          const std::string& preload) const {
    ServerSettings settings = support::member(name, release);
    settings.cluster_name = "X";
    settings.config =
        jwt_issuer_.filled("operator: '@op_jwt@'\nresolver { type: full, dir: '" +
                           (dir_ / name).string() + "', interval: '1s' }\n" + preload + "\n");
    return settings;
  }

  TempDir dir_;
  JwtIssuer jwt_issuer_;
  std::optional<ServerProcess> a_;
  std::optional<ServerProcess> b_;
};

void check_pair(const Release& first, const Release& second) {
  Pair pair(first, second);
  // B knows neither account and requests both from A.
  auto [ann, entered] = pair.enter(pair.b(), "ann_jwt");
  CHECK(entered == "PONG");
  CHECK(pair.enter(pair.b(), "bob_jwt").second == "-ERR 'Authorization Violation'");
  // B also obtains the JWT of the system account from A, then synchronizes all others.
  support::eventually("B has the system account's JWT",
                      [&] { return std::filesystem::exists(pair.file("B", "sys")); });
  auto [root, root_entered] = pair.enter(pair.a(), "root_jwt");
  CHECK(root_entered == "PONG");
  // Updates received by A are also stored by B.
  pair.publish(root, "$SYS.REQ.CLAIMS.UPDATE", "blue_jwt");
  support::eventually("both have the new account", [&] {
    return std::filesystem::exists(pair.file("A", "blue")) &&
           std::filesystem::exists(pair.file("B", "blue"));
  });
  CHECK(pair.enter(pair.b(), "bob_jwt").second == "PONG");
  pair.define(std::string(R"(jwt| revoking by op {"sub":"@acme@","nats":{"type":"account",)") +
              R"("version":2,"revocations":{"*":@now+60@},)" + kLimits + "}}");
  pair.publish(root, "$SYS.REQ.CLAIMS.UPDATE", "revoking");
  CHECK(ann.line_with("-ERR") == "-ERR 'User Authentication Revoked'");
}

}  // namespace

TEST_SUITE("broker: JWTs in a cluster") {
  TEST_CASE("two brokers synchronize their account JWTs") {
    check_pair(Release::broker(), Release::broker());
  }
  TEST_CASE("interest reaches a server that has not loaded the account yet") {
    Pair pair(Release::broker(), Release::broker());
    auto [subscriber, subscribes] = pair.enter(pair.a(), "ann_jwt");
    REQUIRE(subscribes == "PONG");
    subscriber.send("SUB orders 1");
    subscriber.sync();
    support::eventually("B knows the account", [&] {
      const auto accountz = support::http_get(pair.b().monitor_port(), "/accountz").json();
      return accountz.dump().find(pair.name_of("acme")) != std::string::npos;
    });
    auto [publisher, publishes] = pair.enter(pair.b(), "ann_jwt");
    REQUIRE(publishes == "PONG");
    publisher.send_raw("PUB orders 2\r\nhi\r\n");
    subscriber.line_with("MSG orders 1 2");
  }
  TEST_CASE("exports of the system account are listed once") {
    Pair pair(Release::real("2.10"), Release::broker());
    for (const char* jwt : {"root_jwt", "ann_jwt"}) {  // the login of a user loads its account
      pair.enter(pair.a(), jwt);
      pair.enter(pair.b(), jwt);
    }
    for (const ServerProcess* server : {&pair.a(), &pair.b()}) {
      CAPTURE(server->name());
      const auto shown =
          support::http_get(server->monitor_port(), "/accountz?acc=" + pair.name_of("sys")).json();
      std::multiset<std::string> subjects;
      for (const auto& offer : shown["account_detail"]["exports"].items())
        subjects.insert(offer["subject"].text());
      for (const char* subject : {"$SYS.REQ.ACCOUNT.*.CONNZ",
                                  "$SYS.REQ.ACCOUNT.*.STATZ",
                                  "$SYS.REQ.USER.*.INFO",
                                  "$SYS.DEBUG.SUBSCRIBERS"})
        CHECK_MESSAGE(subjects.count(subject) == 1, subject);
    }
  }
  TEST_CASE("account JWTs are synchronized with 2.10 in both directions") {
    check_pair(Release::real("2.10"), Release::broker());
    check_pair(Release::broker(), Release::real("2.10"));
  }
  TEST_CASE("account JWTs are synchronized with the newest release in both directions") {
    check_pair(Release::real("newest"), Release::broker());
    check_pair(Release::broker(), Release::real("newest"));
  }
  TEST_CASE("account JWTs are synchronized with 2.9 in both directions") {
    check_pair(Release::real("2.9"), Release::broker());
    check_pair(Release::broker(), Release::real("2.9"));
  }
}
