// SPDX-License-Identifier: Apache-2.0

// The controller with its real runs in a simulated Kubernetes. HelmRelease also checks its own conditions throughout.
#include "base/text.h"
#include "tests/scenario/simulation/helm_release.h"

#include <doctest/doctest.h>

using namespace std::chrono_literals;

namespace {

using simulation::HelmRelease;
using Objects = HelmRelease::Objects;
using PasswordIn = HelmRelease::PasswordIn;

// Requires that the state is reached, and that its reason begins with the text.
void expect(HelmRelease& release, const std::string& state, const std::string& beginning = {}) {
  if (!release.wait_for(state) || !release.reason().starts_with(beginning))
    FAIL(release.log(), "\nexpected ", state, ". ", beginning);
}

void change_cpu(HelmRelease& release, const std::string& cpu) {
  auto values = release.values;
  values.cpu = cpu;
  release.commit(values);
}

std::size_t count_starts(HelmRelease& release) {
  std::size_t starts = 0;
  for (const auto& [name, host] : release.world().hosts)
    starts += host.starts.size();
  return starts;
}

}  // namespace

TEST_SUITE("controller") {
  TEST_CASE("controller: half of a scale-down is refused, and the other half completes it") {
    HelmRelease release({.replicas = 5});
    release.commit({.replicas = 3}, Objects::config_map);
    expect(release, "Refused", "Revert the change");
    CHECK(release.reason().find("removes the route to nats-4") != std::string::npos);
    release.commit({.replicas = 3});
    expect(release, "Current");
  }

  TEST_CASE("controller: the history has its upgrade, the Kubernetes user and the previous image") {
    HelmRelease release({.clients = 1});
    release.commit({.tag = "2.14.5"});
    expect(release, "Current");
    const auto text = release.kubernetes.stateful_set()["metadata"]["annotations"].dump();
    for (const auto* part : {R"(\"command\":\"upgrade\")", R"([\"deployer ()", R"(nats:2.14.4)"})
      CHECK_MESSAGE(text.contains(part), text);
  }

  TEST_CASE("controller: a changed password is refused before any server gets it") {
    for (const auto place :
         {PasswordIn::config, PasswordIn::mounted_secret, PasswordIn::variable}) {
      HelmRelease release({.password_in = place, .clients = 1});
      release.kubernetes.annotate("natsctl/accept", "config-edited, variables-changed");
      release.set_password("second");
      change_cpu(release, "200m");
      expect(
          release, "Refused", "Revert the change, or add disruptive-config-change:authorization");
      CHECK(count_starts(release) == 3);
      release.set_password("first");
      expect(release, "Current");
    }
  }

  TEST_CASE("controller: changed variables restart the servers only once that is accepted") {
    HelmRelease release({});
    release.kubernetes.apply_data("secrets", "passwords", {{"app", "first"}, {"other", "key"}});
    release.wait(2min);
    CHECK(release.state() == "Current");
    release.kubernetes.apply_data("secrets", "passwords", {{"app", "unused"}});
    expect(release, "Refused", "Revert the change to Secret passwords or");
    CHECK(count_starts(release) == 3);
    release.kubernetes.annotate("natsctl/accept", "config-edited, variables-changed");
    expect(release, "Current");
    CHECK(count_starts(release) == 6);
  }

  TEST_CASE("controller: a lockout holds every change until it ends") {
    HelmRelease release({.password_in = PasswordIn::variable, .is_hashed = true, .clients = 9});
    release.set_password("second");
    release.evict_unprepared("nats-1");
    release.wait(30s);
    release.world().disconnect(release.world().clients.front(), "Client Closed");
    release.world().clients.front().only_server = "nats-1";
    release.wait(5s);
    release.world().clients.front().only_server.clear();
    expect(release, "Failed", "Revert the change to Secret passwords, or give shop the new");

    // Neither time nor the loss of the evidence ends it.
    release.kubernetes.annotate("natsctl/accept", "config-edited, variables-changed");
    release.world().hosts.at("nats-1").server->closed.clear();
    release.restart_controller();
    change_cpu(release, "200m");
    release.wait(30min);
    expect(release, "Failed");
    CHECK(release.count_accepting() == 2);

    SUBCASE("by a revert, which restarts that server first") {
      release.set_password("first");
      expect(release, "RollingOut");
      while (release.count_accepting() < 3)
        release.wait(1s);
      CHECK(count_starts(release) == 5);
    }
    SUBCASE("once the application has the new password") {
      release.update_application("second");
    }
    expect(release, "Current");
    CHECK(release.count_accepting() == 3);
  }

  TEST_CASE("controller: a failed login before a change does not hide the lockout") {
    HelmRelease release({.is_hashed = true, .clients = 9});
    auto& world = release.world();
    for (auto& client : world.clients) {
      for (const auto* pod : {"nats-0", "nats-1", "nats-2"}) {
        auto mistyped = client;
        mistyped.reconnects = false;
        mistyped.password = "typo";
        world.connect(mistyped, world.hosts.at(pod));
      }
    }
    release.wait(1min);
    release.set_password("second");
    expect(release, "Failed");
    change_cpu(release, "200m");
    release.wait(10min);
    expect(release, "Failed", "Revert the change to ConfigMap");
    CHECK(release.count_accepting() == 2);
  }

  TEST_CASE("controller: a client that was never accepted is not locked out") {
    HelmRelease release({});
    auto stranger = release.world().clients.front();
    stranger.password = "wrong";
    stranger.connection.ip = "10.1.0.99";
    SUBCASE("another application") {
      stranger.connection.name = "stranger";
      stranger.only_server = "nats-0";
    }
    SUBCASE("an instance of a connected one") {}
    release.world().connect(release.world().clients.emplace_back(stranger),
                            release.world().hosts.at("nats-0"));
    release.wait(20s);
    release.commit({.tag = "2.14.5", .setting = "max_payload: 2MB"});
    expect(release, "RollingOut");
    while (count_starts(release) < 5)
      release.wait(1s);
    release.restart_controller();
    expect(release, "Current");
    CHECK(release.count_events("Failed") == 0);
  }

  TEST_CASE("controller: a crash loop is Unhealthy, but a single crash is not") {
    HelmRelease release({});
    release.world().crash(release.world().hosts.at("nats-1"));
    release.wait(3min);
    CHECK(release.count_events("Unhealthy") == 0);
    release.kubernetes.crashing.insert("nats-1");
    expect(release, "Unhealthy", "nats-1: Look for the cause in its log");
    release.wait(10min);
    CHECK(release.count_events("Unhealthy") <= 2);
    release.kubernetes.crashing.clear();
    release.wait(1min);
    expect(release, "Current");
  }

  TEST_CASE("controller: a crash loop that holds up a rollout is reported") {
    HelmRelease release({.clients = 1, .replicas = 5});
    release.kubernetes.crashing.insert("nats-2");
    release.wait(15s);
    change_cpu(release, "1000");
    expect(release, "RollingOut");
    expect(release, "Unhealthy", "nats-2: Look for the cause in its log");
    CHECK(release.reason().find("holds up the rollout") != std::string::npos);
  }

  TEST_CASE("controller: a Pending Pod is replaced while a lockout is ended") {
    HelmRelease release({.password_in = PasswordIn::mounted_secret,
                         .is_hashed = true,
                         .clients = 9,
                         .replicas = 5});
    release.set_password("second");
    expect(release, "Failed", "Revert the change");
    change_cpu(release, "1000");  // no node has that much
    release.wait(1min);
    release.world().crash(release.world().hosts.at("nats-0"));  // it starts with the new password
    release.wait(7min);
    release.evict_unprepared("nats-2");
    release.wait(1min);
    CHECK(release.state() == "Failed");
    CHECK(release.count_accepting() < 4);

    release.set_password("first");
    release.commit({.tag = "2.14.5", .replicas = 5});
    release.wait(3min);
    CHECK_MESSAGE(release.count_accepting() == 5, release.log());
  }

  TEST_CASE("controller: a Pending Pod gets a Warning, and the others their certificate") {
    HelmRelease release({});
    release.kubernetes.unschedulable.insert("nats-2");
    release.evict_unprepared("nats-2");
    release.wait(30s);
    release.renew_certificate();
    release.wait(3min);
    CHECK(release.state() == "Waiting");
    CHECK(release.count_events("PodPending") == 1);
    CHECK((release.has_latest_certificate("nats-0") && release.has_latest_certificate("nats-1")));
    release.kubernetes.unschedulable.clear();
    expect(release, "Current");
    CHECK(release.count_events("CertificateNotLoaded") == 0);
  }

  TEST_CASE("controller: only a refused config holds back a certificate, with a Warning") {
    HelmRelease release({});
    bool is_safe = true;
    SUBCASE("image") {
      release.commit({.tag = "2.14.5-missing"});
    }
    SUBCASE("config") {
      release.commit({.setting = "max_payload: 1KB"});
      is_safe = false;
    }
    expect(release, "Refused");
    release.renew_certificate();
    release.wait(7min);
    CHECK(release.has_latest_certificate("nats-1") == is_safe);
    REQUIRE(release.count_events("CertificateNotLoaded") == (is_safe ? 0 : 1));
    if (!is_safe)
      CHECK(release.kubernetes.events.back().message.find("expire") != std::string::npos);
    CHECK(release.world().hosts.at("nats-1").server->varz.max_payload > 1024);
  }

  TEST_CASE("controller: two idle replicas send at most 40 requests per minute, and none fails") {
    HelmRelease release({.replicas = 5});
    std::string log;
    release.restart_controller("first");
    release.wait(10s);
    simulation::Controller standby(release.simulation, release.kubernetes, {}, log, "second");
    release.wait(1min);
    auto& requests = release.kubernetes.requests;
    requests.clear();
    release.wait(10min);
    std::erase_if(requests, [](const auto& request) {
      return request.starts_with("200 PUT") && request.find("/leases/") != std::string::npos;
    });
    CHECK_MESSAGE(requests.size() <= 400, base::join(requests, "\n"));
    for (const auto& request : requests)
      CHECK_MESSAGE(request.starts_with("200"), request);

    CHECK_FALSE(standby.request_eviction("nats-1"));
    release.wait(3s);
    CHECK(release.state() == "Evicting");
  }
}
