// SPDX-License-Identifier: Apache-2.0
#include "cluster/io/stream_access.h"

#include "tests/support/eventually.h"
#include "tests/support/server_process.h"
#include "tests/support/temp_dir.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

// A server with a stream and a consumer, and a client of their account.
struct Tenant {
  // With the mapping, the client answers requests for the stream in place of the server.
  Tenant(const support::Release& release, bool intercepts)
      : server({.release = release,
                .config =
                    fmt::format("jetstream {{ store_dir: \"{}\" }}\n{}",
                                store.path().string(),
                                intercepts ? "mappings { \"$JS.API.STREAM.INFO.S\": forged }" : ""),
                .monitored = true}) {
    plan.nodes = {{.name = "A",
                   .client = {"127.0.0.1", server.port()},
                   .monitor = {"127.0.0.1", server.monitor_port()}}};
    client = *net::NatsConnection::open(
        {.servers = {net::client_url(plan.nodes[0])}, .name = "tenant", .auth = {}, .events = {}});
    stream = create("STREAM.CREATE.S",
                    R"({"name": "S", "subjects": ["s.>"], "max_age": 3600000000000,
                        "republish": {"src": "s.>", "dest": "copy.>"}})");
    create("CONSUMER.DURABLE.CREATE.S.C",
           R"({"stream_name": "S", "config": {"durable_name": "C", "ack_policy": "explicit",
               "filter_subject": "s.a", "backoff": [1000000000], "max_deliver": 5}})");
    poller.add(plan.nodes[0]);
    support::eventually("monitoring shows both", [&] {
      now = poller.fetch();
      return cluster::raft_groups(now).size() == 2;
    });
  }

  base::Json create(const std::string& verb, const std::string& config) const {
    const auto response = client->request("$JS.API." + verb, config, std::chrono::seconds(20));
    REQUIRE(response);
    auto json = *base::Json::parse(response->data);
    REQUIRE_MESSAGE(json.find("config"), response->data);
    return json;
  }

  support::TempDir store;
  support::ServerProcess server;
  plan::Plan plan;
  base::Clock* const clock = &base::current_clock();
  cluster::Poller poller{*clock};
  std::unique_ptr<net::NatsConnection> client;
  base::Json stream;
  cluster::Snapshot now;
};

}  // namespace

TEST_SUITE("cluster: stream access") {
  TEST_CASE("the config of a stream or consumer is verified on every release") {
    for (const auto& release : support::Release::installed()) {
      CAPTURE(release.version);
      Tenant tenant(release, false);
      cluster::StreamAccess access(tenant.plan, tenant.poller);
      for (const auto& [key, group] : cluster::raft_groups(tenant.now)) {
        const auto info = access.verified_info(group);
        REQUIRE_MESSAGE(info, (info ? "" : info.error().what));
        CHECK((*info)["config"].find(group.consumer.empty() ? "republish" : "backoff"));
        CHECK((*access.api(group))->set_replicas(group, (*info)["config"], 1));
      }
    }
  }

  TEST_CASE("a stream config forged by a client is rejected, and reply inboxes are unpredictable") {
    Tenant tenant(support::Release::real("2.10"), true);
    auto forged = tenant.stream;
    auto config = forged["config"];
    config.set("republish", base::Json::object({{"src", "s.>"}, {"dest", "stolen.>"}}));
    forged.set("config", config);
    std::mutex mutex;
    std::vector<std::string> inboxes;
    REQUIRE(tenant.client->subscribe("forged", "", [&](const net::Message& request) {
      const std::lock_guard lock(mutex);
      inboxes.push_back(request.reply);
      static_cast<void>(tenant.client->publish(request.reply, forged.dump()));
    }));
    REQUIRE(tenant.client->flush(std::chrono::seconds(20)));
    cluster::StreamAccess access(tenant.plan, tenant.poller);
    const auto stream = cluster::raft_groups(tenant.now).begin()->second;
    CHECK((*access.info(stream))["config"] == config);
    CHECK_FALSE(access.verified_info(stream));
    tenant.client.reset();
    REQUIRE(inboxes.size() == 2);
    const auto differs = std::ranges::mismatch(inboxes[0], inboxes[1]).in1;
    CHECK(inboxes[0].end() - differs > 10);
  }
}
