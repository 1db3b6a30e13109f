// SPDX-License-Identifier: Apache-2.0
#include "tests/system/e2e/bench/filled_cluster.h"

#include "base/workers.h"
#include "tests/support/eventually.h"
#include "tests/system/e2e/bench/versions.h"
#include "tests/system/e2e/jetstream_client.h"

#include <numeric>

#include <fmt/core.h>

namespace e2e {

namespace {

constexpr unsigned kSubscribers = 30;
constexpr unsigned kMessagesPerBatch = 2000;  // stays below the servers' limits on pending messages
constexpr std::size_t kMessageBytes = 128;

TestbedOptions options_for(const ClusterSize& size) {
  TestbedOptions options{.members = {},
                         .from = release_from("FROM", "2.12"),
                         .to = release_from("TO", "2.14"),
                         .users = tenant_accounts(size.accounts),
                         .jetstream = true,
                         .gate_timeout = "2m"};
  while (options.members.size() < size.servers)
    options.members.push_back(fmt::format("N{}", options.members.size()));
  return options;
}

}  // namespace

FilledCluster::FilledCluster(const ClusterSize& size, base::nanoseconds round_trip)
    : options_(options_for(size)), testbed_(options_) {
  testbed_.change_plan("use: always", "use: auto");
  testbed_.up();
  testbed_.wait_for_stable_meta_group();
  fill(size);
  std::vector<int> ports;
  for (const auto& node : members())
    ports.push_back(testbed_.client_port(node));
  crowd_.emplace(Crowd::Kind::subscribers, kSubscribers, ports, size.subscriptions / kSubscribers);
  if (round_trip <= base::nanoseconds()) return;
  host_.emplace(round_trip);
  reach_through_ssh();
}

void FilledCluster::fill(const ClusterSize& size) const {
  const auto url_of = [&](const std::string& user) {
    return fmt::format("nats://{}:app@127.0.0.1:{}", user, testbed_.client_port(members().front()));
  };
  constexpr std::size_t kMaxThreads = 16;
  std::vector<unsigned> tenants(size.accounts);
  std::iota(tenants.begin(), tenants.end(), 0);
  base::map_concurrently(tenants, kMaxThreads, [&](unsigned tenant) {
    JetStreamClient client({url_of(fmt::format("tenant{}", tenant))});
    for (auto stream = tenant; stream < size.streams; stream += size.accounts) {
      const auto name = fmt::format("S{}", stream);
      client.make_stream(name, 3);
      for (auto consumer = stream; consumer < size.consumers; consumer += size.streams)
        client.make_consumer(name, fmt::format("C{}", consumer));
      client.publish(name + ".first");
    }
    return true;
  });

  JetStreamClient client({url_of("app")});
  client.make_stream(kLargeStream, 3);
  for (unsigned sent = 0; sent < size.messages; sent += kMessagesPerBatch) {
    const auto count = static_cast<int>(std::min(kMessagesPerBatch, size.messages - sent));
    client.publish_many(std::string(kLargeStream) + ".data", count, kMessageBytes);
  }
}

// Each server gets a host name of its own, because natsctl works on one server of a host at a time.
void FilledCluster::reach_through_ssh() {
  const auto host_of = [](const std::string& node) { return DistantHost::kName + ("-" + node); };
  for (const auto& node : members()) {
    testbed_.change_plan("config: " + node + ".conf",
                         fmt::format("config: {}, executor: {{ host: {} }}",
                                     testbed_.path(node + ".conf").string(),
                                     host_of(node)));
  }
  testbed_.change_plan(
      "nodes:\n",
      fmt::format("defaults: {{ executor: {{ type: ssh, host: {}, ssh_config: {}, dir: '{}' }} }}\n"
                  "nodes:\n",
                  host_of(members().front()),
                  host_->ssh_config(),
                  testbed_.path("state/{node}").string()));
}

}  // namespace e2e
