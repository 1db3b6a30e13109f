// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/local_cluster.h"

#include "tests/support/jetstream_hosts.h"

#include <doctest/doctest.h>

namespace {

struct LocalServers : JetStreamHosts {
  std::string result;

  std::string up() {
    rehearsal::LocalCluster local{plan, executors, poller, clock, {}, [this](const auto& sentence) {
                                    result += sentence + "\n";
                                  }};
    const auto done = rehearsal::up(local);
    return done ? "" : done.error().what;
  }
};

}  // namespace

TEST_SUITE("rehearsal: up") {
  TEST_CASE("a server left out of the meta group is restarted, with a note") {
    LocalServers site;
    SUBCASE("all servers are healthy, but the leader has only two peers") {
      support::FakeJetStream{.peers = {"A", "B"}}.show(site.cluster);
    }
    SUBCASE("it knows no leader") {
      site.cluster.change("D", [](auto& d) {
        d.healthy = false;
        d.jsz->meta_cluster->leader.clear();
      });
    }
    auto& host = site.host("D");
    host.on_signal = [&](platform::Signal) { host.state.running.reset(); };
    host.on_start = [&] {
      site.cluster.change("D", [](auto& d) {
        d.restart(d.version);
        d.healthy = true;
      });
      support::FakeJetStream().show(site.cluster);
    };
    CHECK(site.up() == "");
    CHECK(site.result.find("D: has not joined the cluster; restarting it") != std::string::npos);
    CHECK(*site.calls == std::vector<std::string>{"D signal interrupt", "D start"});
  }

  TEST_CASE("servers that elect no leader are restarted in turn until they do") {
    LocalServers site;
    for (const std::string name : {"A", "B", "D"}) {
      site.cluster.change(name, [](auto& server) { server.jsz->meta_cluster = {.name = "demo"}; });
      auto& host = site.host(name);
      host.on_signal = [&host](platform::Signal) { host.state.running.reset(); };
      host.on_start = [&site, name] {
        site.cluster.change(name, [](auto& server) { server.restart(server.version); });
        if (name == "B") support::FakeJetStream().show(site.cluster);
      };
    }
    CHECK(site.up() == "");
    CHECK(*site.calls == std::vector<std::string>{
                             "A signal interrupt", "A start", "B signal interrupt", "B start"});
  }

  TEST_CASE("a server that is unhealthy for another reason is not restarted") {
    LocalServers site;
    site.cluster.change("D", [](auto& d) { d.healthy = false; });
    CHECK(site.up().find("timed out after 1m") != std::string::npos);
    CHECK(site.calls->empty());
  }
}
