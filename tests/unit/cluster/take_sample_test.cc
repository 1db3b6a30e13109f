// SPDX-License-Identifier: Apache-2.0
#include "cluster/io/take_sample.h"

#include "base/wait.h"
#include "tests/support/fake_clock.h"

#include <condition_variable>
#include <mutex>
#include <set>
#include <thread>

#include <doctest/doctest.h>

namespace {

using cluster::MonitoringEndpoint;

// A server with JetStream that holds its answers back until it has all expected requests.
struct GatheringServer : cluster::MonitoringClient {
  base::Result<base::Json> request(MonitoringEndpoint endpoint,
                                   const base::Json&,
                                   base::nanoseconds) override {
    std::unique_lock lock(mutex);
    threads.insert(std::this_thread::get_id());
    requests.push_back(endpoint);
    arrived.notify_all();
    if (!arrived.wait_for(
            lock, std::chrono::seconds(10), [&] { return requests.size() >= expected; }))
      return base::Error(base::ErrorCode::timeout, "the other requests did not come");
    auto response =
        base::Json::object({{"server_id", id}, {"version", "2.14.7"}, {"status", "ok"}});
    if (endpoint == MonitoringEndpoint::varz)
      response.set("jetstream", base::Json::object({{"config", base::Json::object()}}));
    return response;
  }

  cluster::Sample poll(base::milliseconds round_trip, std::size_t at_once) {
    requests.clear();
    threads.clear();
    expected = at_once;
    history.round_trip = round_trip;
    history.require_jetstream_after(base::Time::max());
    return take_sample(*this, "A", history, base::current_clock(), {.health = health});
  }

  cluster::SampleHistory history;
  cluster::HealthCheck health = cluster::HealthCheck::full;
  std::string id = "first";
  std::mutex mutex;
  std::condition_variable arrived;
  std::size_t expected = 0;
  std::vector<MonitoringEndpoint> requests;
  std::set<std::thread::id> threads;
};

}  // namespace

TEST_CASE_FIXTURE(GatheringServer,
                  "a health check is reused only for a process that was healthy before") {
  const auto checks_assets = [&] {
    const auto sample = poll(base::milliseconds(1), 1);
    REQUIRE(sample.error == "");
    REQUIRE(sample.healthz->ok());
    return std::ranges::contains(requests, MonitoringEndpoint::healthz);
  };
  health = cluster::HealthCheck::reuse;
  CHECK(checks_assets());
  CHECK_FALSE(checks_assets());
  id = "second";
  CHECK(checks_assets());
  health = cluster::HealthCheck::full;
  CHECK(checks_assets());
}

TEST_CASE_FIXTURE(GatheringServer, "a poll of a distant server takes one round trip") {
  REQUIRE(poll(base::milliseconds(1), 1).error == "");
  const auto count = requests.size();
  SUBCASE("a near one needs no threads") {
    CHECK(poll(base::milliseconds(1), 1).jetstream);
    CHECK(threads.size() == 1);
  }
  SUBCASE("all requests are sent before the first response") {
    CHECK(poll(base::milliseconds(100), count).error == "");
    CHECK(requests.size() == count);
  }
  SUBCASE("a new process is asked again, and for its health before its streams") {
    id = "second";
    CHECK(poll(base::milliseconds(100), count).jetstream);
    CHECK(requests.size() == 2 * count - 1);
    CHECK(requests.back() == MonitoringEndpoint::jsz);
  }
}

TEST_CASE("JetStream polling backs off only if /jsz stays slow") {
  struct SlowServer : GatheringServer {
    base::Result<base::Json> request(MonitoringEndpoint endpoint,
                                     const base::Json& options,
                                     base::nanoseconds timeout) override {
      if (endpoint == MonitoringEndpoint::jsz) clock.advance(std::chrono::seconds(4));
      return GatheringServer::request(endpoint, options, timeout);
    }

    support::FakeClock clock;
  } server;

  const auto next_interval = [&] {
    return take_sample(server, "A", server.history, server.clock).jetstream_interval;
  };
  CHECK(next_interval() < std::chrono::seconds(4));
  CHECK(next_interval() > std::chrono::seconds(4));
}
