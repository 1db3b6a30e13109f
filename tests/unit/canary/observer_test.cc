// SPDX-License-Identifier: Apache-2.0

#include "canary/observer.h"

#include "net/nats_connection.h"
#include "tests/support/eventually.h"
#include "tests/support/server_process.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

TEST_CASE("the observer subscribes once to each account that it can access, and names the others") {
  const support::TempDir store;
  const support::ServerProcess server({.release = support::Release::real("2.10"),
                                       .config = fmt::format(R"(jetstream {{ store_dir: "{}" }}
      accounts {{
        APP {{ jetstream: true, users: [{{user: app, password: x}}] }}
        OTHER {{ jetstream: true, users: [{{user: other, password: x}}] }}
      }})",
                                                             store.path().string()),
                                       .monitored = true});
  plan::Plan plan;
  plan.nodes = {{.name = "A",
                 .client = {"127.0.0.1", server.port()},
                 .monitor = {"127.0.0.1", server.monitor_port()}}};
  plan.auth = {.user = "app", .password = {.file = store.file("password", "x")}};
  const auto request = [&](const std::string& user, const std::string& verb, const char* body) {
    auto auth = plan.auth;
    auth.user = user;
    const auto client = net::NatsConnection::open(
        {.servers = {net::client_url(plan.nodes[0])}, .name = "shop", .auth = auth, .events = {}});
    REQUIRE(client);
    REQUIRE((*client)->request("$JS.API.STREAM." + verb, body, std::chrono::seconds(20)));
  };
  request("app", "CREATE.ONE", R"({"name": "ONE"})");
  request("app", "CREATE.TWO", R"({"name": "TWO"})");
  request("other", "CREATE.ONE", R"({"name": "ONE"})");
  cluster::Poller poller(base::current_clock());
  poller.add(plan.nodes[0]);
  support::eventually("all streams are listed",
                      [&] { return cluster::raft_groups(poller.fetch()).size() == 3; });

  cluster::FlowTracker flows;
  canary::Observer observer(plan, poller, flows);
  observer.subscribe("");
  CHECK(observer.unobserved_accounts() == std::set<std::string>{"OTHER"});
  support::eventually("the analysis has seen the requests", [&] {
    request("app", "INFO.ONE", "");
    poller.refresh();
    observer.update({{"A", {}}}, "next");
    return observer.analysis.describe_coverage().find("STREAM.INFO by shop") != std::string::npos;
  });

  const auto subscribers = [&] {
    std::vector<std::uint64_t> ids;
    const auto clients = poller.clients("A", cluster::Poller::Subjects::list);
    REQUIRE(clients);
    for (const auto& client : *clients) {
      for (const auto& subject : client.subscriptions_list) {
        if (subject == canary::kApiAdvisorySubject) ids.push_back(client.cid);
      }
    }
    return ids;
  };
  const auto first = subscribers();
  CHECK(first.size() == 1);
  observer.subscribe("");
  CHECK(subscribers() == first);
}

TEST_CASE("the observer distinguishes rejected publishes from an idle stream on real servers") {
  for (const auto* series : {"2.9", "2.15"}) {
    INFO(series);
    const support::TempDir store;
    const support::ServerProcess server(
        {.release = support::Release::real(series),
         .config = fmt::format(R"(server_name: A, jetstream {{ store_dir: "{}" }})",
                               store.path().string()),
         .monitored = true});
    plan::Plan plan;
    plan.nodes = {{.name = "A",
                   .client = {"127.0.0.1", server.port()},
                   .monitor = {"127.0.0.1", server.monitor_port()}}};
    const auto client = net::NatsConnection::open(
        {.servers = {net::client_url(plan.nodes[0])}, .name = "shop", .auth = {}, .events = {}});
    REQUIRE(client);
    const auto request = [&](const std::string& subject, const std::string& body) {
      REQUIRE((*client)->request(subject, body, std::chrono::seconds(20)));
    };
    request("$JS.API.STREAM.CREATE.SILENT", R"({"name": "SILENT"})");
    request("$JS.API.STREAM.CREATE.SMALL",
            R"({"name": "SMALL", "subjects": ["other", "small.*.>"], "max_msg_size": 4})");
    REQUIRE((*client)->subscribe("*", "", [](const net::Message&) {}));

    cluster::Poller poller(base::current_clock());
    poller.add(plan.nodes[0]);
    cluster::FlowTracker flows;
    canary::Observer observer(plan, poller, flows);
    CHECK(observer.summarize({}, true).empty());
    observer.analysis.assume_worked("$G/SILENT");
    observer.analysis.assume_worked("$G/SMALL");
    support::eventually("the rejections are noticed", [&] {
      request("small.a.b", "too large");
      REQUIRE((*client)->publish("unrelated", ""));
      poller.refresh();
      observer.update({{"A", {}}}, "");
      observer.count_arrivals();
      return !observer.analysis.suspicions().empty();
    });
    CHECK(observer.summarize({}, false) ==
          std::vector<std::string>{"New error in $G/SMALL: A received publishes for this stream, "
                                   "but did not store them."});
    CHECK(observer.summarize({"regression:$G/SMALL"}, false).empty());
  }
}
