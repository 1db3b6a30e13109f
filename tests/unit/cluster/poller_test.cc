// SPDX-License-Identifier: Apache-2.0
#include "cluster/io/poller.h"

#include "base/wait.h"
#include "cluster/sample_history.h"
#include "cluster/snapshot_summary.h"
#include "tests/support/eventually.h"
#include "tests/support/fake_cluster.h"

#include <doctest/doctest.h>

using namespace std::chrono_literals;

namespace {

struct PollerFixture {
  support::FakeCluster cluster{{"A", "B"}};
  base::Clock* const clock = &base::current_clock();
  cluster::Poller poller{*clock};

  PollerFixture() {
    cluster.serve();
    for (const auto& node : cluster.plan().nodes)
      poller.add(node);
  }
};

}  // namespace

TEST_SUITE("cluster: poller") {
  TEST_CASE("a fresh poll returns samples taken after the call") {
    PollerFixture fixture;
    support::eventually("A answers",
                        [&] { return fixture.poller.fetch().nodes["A"].varz.has_value(); });
    fixture.cluster.change("A", [](auto& a) { a.restart("2.10.29"); });
    const auto requested_at = fixture.clock->now();
    const auto seen = fixture.poller.fetch();
    CHECK(seen.nodes.at("A").varz->version == "2.10.29");
    CHECK(seen.nodes.at("A").taken >= requested_at);
    const auto view = cluster::observe(fixture.cluster.plan(), seen);
    CHECK(view.nodes.at("A").server_id == "A-2");
    CHECK(view.nodes.at("A").remotes == 1);
    CHECK(view.nodes.at("A").healthy);
  }

  TEST_CASE("a large /jsz response is reused only if the caller accepts its age") {
    PollerFixture fixture;
    fixture.cluster.change("A", [](auto& a) { a.jsz.emplace().consumers = 30'000; });
    fixture.cluster.change("B", [](auto& b) { b.healthy = false; });
    support::eventually("A has a sample",
                        [&] { return fixture.poller.fetch().nodes["A"].jetstream; });
    fixture.cluster.change("A", [](auto& a) { ++a.jsz->consumers; });
    const auto count_consumers = [&](const cluster::Freshness& freshness) {
      const auto a = fixture.poller.fetch(freshness).nodes.at("A");
      REQUIRE_MESSAGE(a.jetstream, a.error);
      return a.jetstream->jsz.consumers;
    };
    CHECK(count_consumers(cluster::Freshness::health()) == 30'000);
    CHECK(count_consumers(cluster::Freshness::paced(fixture.poller.cached())) == 30'000);
    CHECK(count_consumers({}) == 30'001);
  }

  TEST_CASE("a fetch returns no data from before the call") {
    PollerFixture fixture;
    support::eventually("A responds", [&] { return fixture.poller.fetch().nodes["A"].varz; });
    CHECK(fixture.poller.fetch({.node = "B"}).find("A") == nullptr);

    std::stop_source canceled;
    canceled.request_stop();
    const base::WaitScope scope({.stop = canceled.get_token()});
    CHECK_FALSE(fixture.poller.fetch().nodes.at("A").varz);
  }

  TEST_CASE("on-demand requests work again after a server restarts") {
    PollerFixture fixture;
    const auto lists_clients = [&] { return static_cast<bool>(fixture.poller.clients("A")); };
    support::eventually("A responds", lists_clients);
    fixture.cluster.change("A", [](auto& a) { a.up = false; });
    support::eventually("A has ended", std::not_fn(lists_clients));
    fixture.cluster.change("A", [](auto& a) {
      a.up = true;
      a.clients = {"shop"};
    });
    support::eventually("A responds again", lists_clients);
    CHECK(fixture.poller.clients("A")->at(0).name == "shop");
  }

  TEST_CASE(
      "a stopped server is distinguished from an unresponsive one, and neither delays others") {
    PollerFixture fixture;
    support::eventually("both answer", [&] {
      const auto seen = fixture.poller.fetch();
      return seen.nodes.at("A").varz && seen.nodes.at("B").varz;
    });
    fixture.cluster.change("A", [](auto& a) { a.up = false; });
    support::eventually("A has ended",
                        [&] { return fixture.poller.fetch().nodes["A"].is_port_closed(); });
    CHECK(fixture.poller.cached().nodes["A"].error == "connection refused");
    CHECK_FALSE(fixture.poller.cached().nodes["A"].varz);

    fixture.cluster.change("B", [](auto& b) { b.hangs = true; });
    const auto started = fixture.clock->now();
    support::eventually("B is silent", [&] { return !fixture.poller.fetch().nodes["B"].varz; });
    CHECK(fixture.clock->now() - started < 5s);
    CHECK_FALSE(fixture.poller.cached().nodes["B"].is_port_closed());
    CHECK(fixture.poller.cached().nodes["B"].error.find("no response") != std::string::npos);
  }

  TEST_CASE("a fetch stops waiting for a server that stays silent, and notices its return") {
    PollerFixture fixture;
    fixture.cluster.change("B", [](auto& b) { b.hangs = true; });
    cluster::Snapshot seen;
    support::eventually(
        "a fetch takes less than the timeout of one request",
        [&] {
          const auto started = fixture.clock->now();
          seen = fixture.poller.fetch();
          return !seen.nodes["B"].varz && fixture.clock->now() - started < 900ms;
        },
        1min);
    CHECK(seen.nodes["A"].varz);
    CHECK_FALSE(seen.nodes["B"].is_port_closed());
    CHECK(seen.nodes["B"].error.find("no response") != std::string::npos);

    fixture.cluster.change("B", [](auto& b) { b.hangs = false; });
    support::eventually("B responds", [&] { return fixture.poller.fetch().nodes["B"].varz; });
  }

  TEST_CASE("the error text of an unhealthy server is kept on every release") {
    for (const auto* version : {"2.9.10", "2.10.27"}) {
      PollerFixture fixture;
      fixture.cluster.change("A", [&](auto& a) {
        a.version = version;
        a.healthy = false;
      });
      support::eventually("A answers",
                          [&] { return fixture.poller.fetch().nodes["A"].healthz.has_value(); });
      const auto seen = fixture.poller.cached().nodes["A"];
      CHECK_FALSE(seen.healthz->ok());
      CHECK(seen.healthz->error.find("failed to be ready") != std::string::npos);
      CHECK(seen.error.empty());
    }
  }

  TEST_CASE("all pages of /jsz are read, only from servers with JetStream") {
    PollerFixture fixture;
    nats::Jsz jsz;
    jsz.meta_cluster = nats::MetaCluster{.leader = "A"};
    constexpr std::size_t kAccounts = 600;
    for (std::size_t i = 0; i < kAccounts; ++i)
      jsz.account_details.push_back({.name = std::to_string(i)});
    fixture.cluster.change("A", [&](auto& a) { a.jsz = jsz; });
    support::eventually("two samples of A",
                        [&] { return fixture.poller.fetch().nodes["A"].jetstream_before; });
    const auto seen = fixture.poller.cached();
    const auto& a = seen.nodes.at("A");
    REQUIRE(a.jetstream->jsz.account_details.size() == kAccounts);
    CHECK(std::ranges::count(a.jetstream->jsz.account_details,
                             std::to_string(kAccounts - 1),
                             &nats::AccountDetail::name) == 1);
    CHECK(a.jetstream->requested >= a.jetstream_before->taken);
    CHECK_FALSE(seen.nodes.at("B").jetstream);
    const auto view = cluster::observe(fixture.cluster.plan(), seen);
    CHECK(view.nodes.at("A").meta_leader);
    CHECK_FALSE(view.nodes.at("B").meta_leader);
  }

  TEST_CASE("the sample history is cleared when the process changes") {
    PollerFixture fixture;
    fixture.cluster.change("A", [](auto& a) { a.jsz = nats::Jsz{}; });
    support::eventually("A has two samples", [&] {
      const auto a = fixture.poller.fetch().nodes["A"];
      return a.jetstream_before && a.previous_poll;
    });
    fixture.cluster.change("A", [](auto& a) { a.restart("2.10.29"); });
    const auto a = fixture.poller.fetch().nodes["A"];
    REQUIRE(a.jetstream);
    CHECK(a.jetstream->jsz.server_id == "A-2");
    CHECK_FALSE(a.jetstream_before);
    CHECK_FALSE(a.previous_poll);
  }

  TEST_CASE("a node that is no longer polled has no sample") {
    PollerFixture fixture;
    fixture.poller.refresh();
    fixture.poller.remove("A");
    CHECK(fixture.poller.fetch().find("A") == nullptr);
  }
}

TEST_SUITE("cluster: sample history") {
  // Samples of a server that answers JetStream requests immediately.
  struct SampleFixture {
    cluster::SampleHistory memory;
    base::Time now = base::Time(1h);

    cluster::Sample poll_now(const std::string& id, bool is_healthy = false) {
      cluster::Sample sample;
      sample.varz.emplace().server_id = id;
      if (is_healthy) sample.healthz.emplace().status = "ok";
      sample.taken = now;
      memory.complete(sample);
      return sample;
    }
  };

  TEST_CASE("rejected clients are polled for some seconds after new connections") {
    SampleFixture samples;
    nats::Varz varz;
    varz.server_id = "A-1";
    const auto requested_at = [&](std::optional<std::int64_t> total) {
      varz.total_connections = total;
      const bool expected = samples.memory.needs_auth_results(varz, samples.now);
      if (expected) samples.memory.store_auth_results(cluster::AuthResults());
      return expected;
    };
    CHECK(requested_at(7));
    samples.now += 6s;
    CHECK_FALSE(requested_at(7));
    CHECK(samples.poll_now("A-1").auth_results);
    CHECK(requested_at(8));
    samples.now += 5s;
    CHECK(requested_at(8));  // a login may have been late
    samples.now += 1s;
    CHECK_FALSE(requested_at(8));
    samples.memory.store_auth_results(std::nullopt);  // no response
    CHECK(requested_at(8));
    varz.server_id = "A-2";  // restarted
    CHECK(requested_at(8));
    CHECK_FALSE(samples.poll_now("A-1").auth_results);
    samples.now += 6s;
    CHECK(requested_at(std::nullopt));  // unknown number of connections
  }

  TEST_CASE("the JetStream poll interval grows with the cost of the response") {
    SampleFixture samples;
    CHECK(samples.memory.needs_jetstream("A-1", samples.now));
    samples.memory.store_jetstream({samples.now, samples.now, {.server_id = "A-1"}}, 10s);
    CHECK(samples.poll_now("A-1").jetstream);
    CHECK_FALSE(samples.memory.needs_jetstream("A-1", samples.now + 9s));
    CHECK(samples.memory.needs_jetstream("A-1", samples.now + 10s));
    CHECK(samples.memory.needs_jetstream("A-2", samples.now));  // restarted
    auto awaited = samples.memory;
    awaited.require_jetstream_after(samples.now - 1s);
    CHECK_FALSE(awaited.needs_jetstream("A-1", samples.now + 2s));
    awaited.require_jetstream_after(samples.now);
    CHECK(awaited.needs_jetstream("A-1", samples.now + 3s));
    samples.memory.clear_jetstream();  // no response
    CHECK_FALSE(samples.poll_now("A-1").jetstream);
    CHECK(samples.memory.needs_jetstream("A-1", samples.now));
  }

  TEST_CASE("older samples are thinned out gradually") {
    SampleFixture samples;
    const auto keep = [&] {
      samples.memory.store_jetstream({samples.now, samples.now, {.server_id = "A-1"}}, 0s);
    };
    for (int i = 0; i < 1000; ++i, samples.now += 250ms)
      keep();
    const auto sample = samples.poll_now("A-1");
    const auto& earlier = sample.jetstream_earlier;
    CHECK(earlier.size() < 12);
    for (const auto age : {2s, 8s, 40s}) {
      CAPTURE(age.count());
      CHECK(std::any_of(earlier.begin(), earlier.end(), [&](const auto& earlier_sample) {
        return earlier_sample->taken < samples.now - age &&
               earlier_sample->taken > samples.now - 4 * age;
      }));
    }
    CHECK(std::is_sorted(earlier.begin(), earlier.end(), [](const auto& a, const auto& b) {
      return a->taken > b->taken;
    }));
    CHECK(earlier.back()->taken >= samples.now - cluster::SampleHistory::kHistoryWindow - 1s);
  }

  TEST_CASE("a sample links to the previous sample only if that is recent") {
    SampleFixture samples;
    CHECK_FALSE(samples.poll_now("A-1", true).previous_poll);
    samples.now += 3s;
    const auto sample = samples.poll_now("A-1");
    REQUIRE(sample.previous_poll);
    CHECK(sample.previous_poll->healthy);
    samples.now += 6s;
    CHECK_FALSE(samples.poll_now("A-1").previous_poll);
  }
}
