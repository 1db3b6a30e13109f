// SPDX-License-Identifier: Apache-2.0
#include "parity/readiness.h"

#include "base/log.h"
#include "base/wait.h"
#include "parity/test_stream.h"

#include <fmt/format.h>

namespace parity {

namespace {

constexpr auto kReadinessInterval = base::milliseconds(20);
// A server without a meta leader may not answer at all.
constexpr Patience kReadinessPatience{base::milliseconds(1500), base::milliseconds(1500)};

// Repeats `attempt` until it ends without a failure.
base::Result<void> repeat_until_ready(const TestCluster& cluster,
                                      base::nanoseconds timeout,
                                      const std::function<void(Exercise&)>& attempt) {
  std::string failure;
  int attempts = 0;
  const auto is_ready = [&] {
    Exercise test(cluster, {}, fmt::format("READY{}", ++attempts), kReadinessPatience);
    attempt(test);
    const auto results = test.finish();
    failure = results.empty() ? "" : results.back().failure;
    if (!failure.empty()) base::log::debug("test of the target: not ready: {}", failure);
    return failure.empty();
  };
  if (TRY(base::wait_until({.timeout = timeout, .interval = kReadinessInterval}, is_ready)))
    return {};
  return base::Error(base::ErrorCode::timeout, failure);
}

// Returns the name of the meta leader, once there is one. Only the leader describes its followers.
std::string await_meta_leader(Exercise& test, Client& system) {
  std::string leader;
  test.wait_until([&] {
    const auto inbox = system.new_inbox();
    system.publish("$SYS.REQ.SERVER.PING.JSZ", "", inbox);
    for (const auto& response : system.next(inbox, 3)) {
      const auto meta = json(response.data)["data"]["meta_cluster"];
      const auto& followers = meta["replicas"].items();
      const auto is_current = [](const base::Json& peer) { return peer["current"].boolean(); };
      if (std::ranges::count_if(followers, is_current) == 2) leader = meta["leader"].text();
    }
    return !leader.empty();
  });
  return leader;
}

}  // namespace

base::Result<void> wait_for_routes(const TestCluster& cluster, base::nanoseconds timeout) {
  return repeat_until_ready(cluster, timeout, [&](Exercise& test) {
    // Each account may have a route of its own.
    for (const auto* user : {kAppUser, kPartnerUser, kDeviceUser, kSystemUser}) {
      std::vector<Client*> clients;
      for (int server = 0; server < cluster.size(); ++server)
        clients.push_back(&test.connect(server, user));
      for (std::size_t i = 0; i < clients.size(); ++i)
        test.sync(*clients[i], *clients[(i + 1) % clients.size()]);
    }
  });
}

base::Result<void> wait_for_jetstream(const TestCluster& cluster, base::nanoseconds timeout) {
  if (cluster.size() == 1) return {};
  return repeat_until_ready(cluster, timeout, [&](Exercise& test) {
    auto& system = test.connect(0, kSystemUser);
    if (await_meta_leader(test, system) == TestCluster::server_name(2) && cluster.is_mixed()) {
      call_api(system, {"META.LEADER.STEPDOWN"});
      return test.fail("the meta leader does not step down");
    }
    for (int server = 0; server < cluster.size(); ++server) {
      const TestStream stream(
          test,
          json(fmt::format("{{'storage':'memory','placement':{{'tags':['server:{}']}}}}", server)),
          std::to_string(server));
    }
  });
}

}  // namespace parity
