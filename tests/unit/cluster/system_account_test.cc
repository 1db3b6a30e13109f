// SPDX-License-Identifier: Apache-2.0
#include "cluster/io/system_account.h"

#include "net/nats_connection.h"
#include "tests/support/eventually.h"
#include "tests/support/jwt_issuer.h"
#include "tests/support/three_servers.h"

#include <csignal>
#include <set>

#include <doctest/doctest.h>

using namespace std::chrono_literals;
using cluster::SystemAccount;
using support::Release;
using support::ThreeServers;

namespace {

std::vector<Release> real_releases() {
  return {Release::real("2.9"), Release::real("2.10"), Release::real("newest")};
}

// Returns the names of the servers that respond.
std::set<std::string> names(SystemAccount& system, std::size_t max_responses) {
  std::set<std::string> found;
  const auto answers = system.request_all("VARZ", {}, max_responses);
  REQUIRE_MESSAGE(answers, answers.error().what);
  for (const auto& answer : *answers)
    found.insert(answer.server.name);
  return found;
}

}  // namespace

TEST_SUITE("cluster: system account") {
  TEST_CASE("a system request reaches a server by name or by ID, on every release") {
    for (const auto& release : real_releases()) {
      CAPTURE(release.version);
      const ThreeServers servers(release, false);
      SystemAccount system(servers.system());
      support::eventually("three answer", [&] { return names(system, 3).size() == 3; });
      const auto b = system.find("B");
      REQUIRE_MESSAGE(b, b.error().what);
      CHECK(b->version == release.version);
      CHECK(b->cluster == "demo");
      const auto varz = system.request_server(b->id, "VARZ", {});
      REQUIRE_MESSAGE(varz, varz.error().what);
      CHECK((*varz)["server_name"].text() == "B");
      CHECK((*varz)["server_id"].text() == b->id);
      CHECK(system.verify());
      const auto nobody = system.find("D", 300ms);
      REQUIRE_FALSE(nobody);
      CHECK(nobody.error().code == base::ErrorCode::not_found);
    }
  }

  TEST_CASE("late responses are ignored") {
    const ThreeServers servers(Release::real("2.10"), false);
    SystemAccount system(servers.system());
    support::eventually("three answer", [&] { return names(system, 3).size() == 3; });
    for (int i = 0; i < 4000; ++i)
      REQUIRE(system.request_all("VARZ", {}, 1));
    CHECK(names(system, 3) == std::set<std::string>{"A", "B", "C"});
  }

  TEST_CASE("an unsupported request is not found, and other errors have the server's message") {
    const ThreeServers old(Release::real("2.9"), false);
    SystemAccount system(old.system());
    const auto id = system.find("A");
    REQUIRE_MESSAGE(id, id.error().what);
    const auto kicked = system.request_server(id->id, "KICK", base::Json::object({{"cid", 4711}}));
    REQUIRE_FALSE(kicked);
    CHECK(kicked.error().code == base::ErrorCode::not_found);

    const ThreeServers later(Release::real("2.10"), false);
    SystemAccount newer(later.system());
    const auto there = newer.find("A");
    REQUIRE_MESSAGE(there, there.error().what);
    const auto answer =
        newer.request_server(there->id, "KICK", base::Json::object({{"cid", 4711}}));
    REQUIRE_FALSE(answer);
    CHECK(answer.error().what.find("no such client") != std::string::npos);
  }

  TEST_CASE(
      "a wrong password is distinguished from a non-system user, without showing the password") {
    const ThreeServers servers(Release::real("2.10"), false);
    SystemAccount wrong(servers.system("guess-me"));
    const auto refused = wrong.verify();
    REQUIRE_FALSE(refused);
    CHECK(refused.error().code == base::ErrorCode::refused);
    CHECK(refused.error().what.find("guess-me") == std::string::npos);

    SystemAccount ordinary({servers.urls(), {}});
    const auto silent = ordinary.verify();
    REQUIRE_FALSE(silent);
    CHECK(silent.error().what.find("user in the servers' system account") != std::string::npos);
  }

  TEST_CASE(
      "the connection moves when its server exits, enters lame duck mode or must be avoided") {
    ThreeServers servers(Release::real("2.10"), false);
    SystemAccount system(servers.system());
    support::eventually("three answer", [&] { return names(system, 3).size() == 3; });
    servers.servers[0]->stop();
    support::eventually("the other two answer", [&] {
      const auto answers = system.request_all("VARZ", {}, 2);
      return answers && answers->size() == 2;
    });
    servers.servers[1]->signal(SIGUSR2);
    CHECK(servers.servers[1]->wait_for_exit() == 0);
    support::eventually("C answers", [&] {
      const auto answers = system.request_all("VARZ", {}, 1);
      return answers && answers->front().server.name == "C";
    });
    system.avoid(servers.urls()[2]);
    // An avoided server is used if there is no other.
    CHECK(names(system, 1) == std::set<std::string>{"C"});
  }
}

TEST_SUITE("cluster: logging in") {
  const char* const kSeed = "SUAAAAICAMCAKBQHBAEQUCYMBUHA6EARCIJRIFIWC4MBSGQ3DQOR4H776Y";
  const char* const kPublic = "UAB2CB576PHBBPQ5ODORRZ2LYCMWPZGWGCN2KDK7DXOIMZASKUY3RLKK";

  TEST_CASE("an NKey seed from a file, the environment or a command authenticates a user") {
    const auto releases = {
        Release::broker(), Release::real("2.9"), Release::real("2.10"), Release::real("2.15")};
    for (const auto& release : releases) {
      const support::ServerProcess server(
          {.release = release,
           .config = fmt::format("authorization {{ users = [ {{ nkey: {} }} ] }}\n", kPublic)});
      const auto file = server.dir().file("app.nk", std::string(kSeed) + "\n");
      ::setenv("NATSCTL_TEST_SEED", kSeed, 1);
      const std::vector<plan::Secret> secrets = {
          {.file = file}, {.variable = "NATSCTL_TEST_SEED"}, {.command = "cat " + file.string()}};
      for (const auto& secret : secrets) {
        net::ConnectSettings settings;
        settings.servers = {fmt::format("nats://127.0.0.1:{}", server.port())};
        settings.auth.nkey = secret;
        const auto connection = net::NatsConnection::open(settings);
        REQUIRE_MESSAGE(connection, connection.error().what);
        CHECK((*connection)->flush(5s));
      }
      ::unsetenv("NATSCTL_TEST_SEED");
    }
  }

  TEST_CASE("a credentials file authenticates a user in operator mode") {
    support::JwtIssuer jwt_issuer;
    const std::string limits =
        R"("limits":{"subs":-1,"data":-1,"payload":-1,"imports":-1,"exports":-1,"conn":-1})";
    for (const std::string& line :
         {std::string("key| op operator"),
          std::string("key| acme account"),
          std::string("key| app user"),
          std::string(R"(jwt| op_jwt by op {"sub":"@op@","nats":{"type":"operator","version":2}})"),
          R"(jwt| acme_jwt by op {"sub":"@acme@","nats":{"type":"account","version":2,)" + limits +
              "}}",
          std::string(R"(jwt| app_jwt by acme {"sub":"@app@","nats":{"type":"user","version":2,)") +
              R"("subs":-1,"data":-1,"payload":-1}})"}) {
      REQUIRE(jwt_issuer.define(line));
    }
    const auto releases = {
        Release::broker(), Release::real("2.9"), Release::real("2.10"), Release::real("2.15")};
    for (const auto& release : releases) {
      const support::ServerProcess server(
          {.release = release,
           .config = jwt_issuer.filled("operator: '@op_jwt@'\nresolver: MEMORY\n"
                                       "resolver_preload { @acme@: '@acme_jwt@' }\n")});
      net::ConnectSettings settings;
      settings.servers = {fmt::format("nats://127.0.0.1:{}", server.port())};
      settings.auth.creds = server.dir().file(
          "app.creds",
          support::make_creds(jwt_issuer.filled("@app_jwt@"),
                              support::KeyPair::named(nats::NkeyKind::user, "app")));
      const auto connection = net::NatsConnection::open(settings);
      REQUIRE_MESSAGE(connection, connection.error().what);
      CHECK((*connection)->flush(5s));
      settings.auth.creds.clear();
      settings.timeout = 5s;
      CHECK_FALSE(net::NatsConnection::open(settings));
    }
  }

  TEST_CASE("a failed password command is reported without its output") {
    net::ConnectSettings settings;
    settings.servers = {"nats://127.0.0.1:4222"};
    settings.auth.user = "app";
    settings.auth.password.command = "printf 'hunt'; printf 'er2'; exit 3";
    const auto connection = net::NatsConnection::open(settings);
    REQUIRE_FALSE(connection);
    CHECK(connection.error().what.find("status 3") != std::string::npos);
    CHECK(connection.error().what.find("hunter2") == std::string::npos);
  }

  TEST_CASE("an error about a server does not show the password in its URL") {
    net::ConnectSettings settings;
    settings.servers = {"nats://ann:hunter2@127.0.0.1:1"};
    settings.timeout = 1s;
    const auto connection = net::NatsConnection::open(settings);
    REQUIRE_FALSE(connection);
    CHECK(connection.error().what.find("hunter2") == std::string::npos);
    CHECK(connection.error().what.find("127.0.0.1:1") != std::string::npos);
  }
}
