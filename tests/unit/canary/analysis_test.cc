// SPDX-License-Identifier: Apache-2.0
#include "canary/analysis.h"

#include <doctest/doctest.h>

using namespace std::chrono_literals;

TEST_CASE("canary analysis waits for frequent requests, but not for a past burst") {
  const auto start = base::WallTime() + 1h;
  canary::Analysis analysis;
  for (const auto time : {start, start + 1s})
    analysis.add_call({{"APP", "orders", "CONSUMER.CREATE", "ORDERS"}, "old", time});

  const auto expects_requests_at = [&](base::WallTime time) {
    cluster::Snapshot now;
    for (const auto* name : {"old", "new"}) {
      auto& varz = now.nodes[name].varz.emplace();
      varz.server_name = varz.version = name;
      varz.now = time;
    }
    auto leader = std::make_shared<cluster::JetStreamSample>();
    leader->jsz.meta_cluster = nats::MetaCluster{.leader = "new"};
    now.nodes["new"].jetstream = leader;
    analysis.observe(now, {{"old", {}}, {"new", {}}}, "new");
    return analysis.expects_requests();
  };
  CHECK(expects_requests_at(start + 2s));
  CHECK(expects_requests_at(start + 11s));  // the client may be waiting for a timeout
  CHECK_FALSE(expects_requests_at(start + 30s));
}
