// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/client_load.h"

#include "base/text.h"
#include "net/nats_connection.h"
#include "probe/traffic_probe.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <thread>

#include <fmt/format.h>

namespace rehearsal {

namespace {

using base::Result;
using net::NatsConnection;
using std::chrono::steady_clock;
using Connections = std::vector<NatsConnection*>;

constexpr auto kSendInterval = std::chrono::milliseconds(5);
constexpr auto kFlushTimeout = std::chrono::seconds(10);
constexpr auto kArrivalTimeout = std::chrono::seconds(3);  // libraries reconnect after 2 s

// Below the subjects of the traffic probe, which its login permits.
std::string subject_of(std::size_t receiver) {
  return fmt::format("_natsctl.probe.rehearsal.{}", receiver);
}

// A subject with its subscriber or queue group.
struct Target {
  std::size_t receiver = 0;              // ID in the ledger
  NatsConnection* connection = nullptr;  // of one of its subscribers
};

// The messages to the clients of one type in one cluster.
struct Flow {
  std::vector<Target> targets = {};
  Connections publishers = {};          // of messages that are not requests
  std::vector<Target> responders = {};  // if not empty, the targets send requests to these
  double per_second = 0;
  std::size_t bytes = 0;
  std::size_t sent = 0;
};

// Whether the server tells its clients about the other servers.
bool advertises_cluster(const nats::ConfigValue& config) {
  const auto* cluster = config.find("cluster");
  const auto* hidden = cluster ? cluster->find("no_advertise") : nullptr;
  return !hidden || !hidden->as_boolean();
}

}  // namespace

struct ClientLoad::State {
  probe::StepLedger& ledger;
  ClientCounts original;
  double client_share = 1;
  double rate_share = 1;
  // Rounding only the sum of all nodes keeps a type of which each node has few.
  std::map<ClientType, double> clients_due = {};
  std::size_t queue_groups = 0;
  std::vector<std::unique_ptr<NatsConnection>> connections = {};
  std::vector<Flow> flows = {};
  base::Time started_at = {};
  std::jthread sender = {};  // destroyed before what it uses

  Result<void> connect(const net::ConnectSettings& settings,
                       const ClientModel& model,
                       std::map<ClientType, Connections>& clients,
                       const std::stop_token& stop) {
    for (const auto type : kClientTypes) {
      auto& due = clients_due[type];
      due += client_share * static_cast<double>(model[type].connections);
      while (due > 0.5) {
        if (stop.stop_requested()) return base::Error(base::ErrorCode::canceled, "interrupted");
        connections.push_back(TRY(NatsConnection::open(settings)));
        clients[type].push_back(connections.back().get());
        --due;
      }
    }
    return {};
  }

  // Distributes the clients over `count` new subjects. Each answers requests and records the rest.
  Result<std::vector<Target>> subscribe(const Connections& clients,
                                        std::size_t count,
                                        const std::string& client_type,
                                        const std::string& queue) {
    std::vector<Target> targets;
    for (std::size_t i = 0; i < clients.size(); ++i) {
      auto* client = clients[i];
      if (i < count) targets.push_back({ledger.add_receiver(client_type), client});
      const auto receiver = targets[i % count].receiver;
      const auto on_message = [this, client, receiver](const net::Message& message) {
        const auto& data = message.data;
        if (!message.reply.empty()) return static_cast<void>(client->publish(message.reply, data));
        std::int64_t number = -1;  // stays so for "no responders"
        std::from_chars(data.data(), data.data() + data.size(), number);
        ledger.received(receiver, number, steady_clock::now());
      };
      TRY(client->subscribe(subject_of(receiver), queue, on_message));
      TRY(client->flush(kFlushTimeout));
    }
    return targets;
  }

  // `model`: the rates, queue groups and message size of the clients' cluster.
  Result<void> add_flows(std::map<ClientType, Connections>& clients, const ClientModel& model) {
    auto publishers = clients[ClientType::publisher];
    if (publishers.empty()) {
      for (const auto& [type, some] : clients)
        publishers.insert(publishers.end(), some.begin(), some.end());
    }
    const auto make_flow = [&](ClientType type, const std::string& name) -> Result<Flow> {
      const bool is_queue = type == ClientType::queue_member;
      const auto subjects =
          is_queue ? static_cast<std::size_t>(model.queue_groups) : clients[type].size();
      auto targets = TRY(subscribe(clients[type], subjects, name, is_queue ? "workers" : ""));
      return Flow{
          .targets = std::move(targets),
          .publishers = publishers,
          .per_second = rate_share * static_cast<double>(model[type].messages_per_second),
          .bytes = static_cast<std::size_t>(std::min(model.message_bytes, kMaxMessageBytes))};
    };
    auto queues = TRY(make_flow(ClientType::queue_member, "queue groups"));
    auto messages = TRY(make_flow(ClientType::subscriber, "subscribers"));
    auto requests = TRY(make_flow(ClientType::requester, "requesters"));
    // The rate of the responders includes the requests.
    auto& responders = queues.targets.empty() ? messages : queues;
    responders.per_second -= std::min(responders.per_second, requests.per_second);
    requests.responders = responders.targets.empty() ? requests.targets : responders.targets;
    queue_groups += queues.targets.size();
    for (auto* flow : {&queues, &messages, &requests}) {
      if (!flow->targets.empty()) flows.push_back(std::move(*flow));
    }
    return {};
  }

  Result<void> add_cluster(const plan::Plan& sandbox,
                           const ClusterSnapshot& snapshot,
                           const std::string& cluster,
                           const std::stop_token& stop) {
    net::ConnectSettings settings;
    settings.name = "rehearsal client";
    settings.auth = probe::probe_settings(sandbox, cluster).auth;
    settings.shares_threads = true;
    std::map<ClientType, Connections> clients;
    ClientModel sum{.queue_groups = 1};
    const auto nodes = sandbox.nodes_of_cluster(cluster);
    for (const auto* node : nodes) {
      const auto& recorded = *snapshot.find(node->name);
      settings.servers.clear();
      for (const auto* known : nodes) {
        if (known == node || !advertises_cluster(recorded.config))
          settings.servers.push_back(net::client_url(known->client));
      }
      TRY(connect(settings, recorded.clients, clients, stop));
      for (const auto type : kClientTypes)
        sum[type] += recorded.clients[type];
      // The members of a group are usually spread over the servers.
      sum.queue_groups = std::max(sum.queue_groups, recorded.clients.queue_groups);
      sum.message_bytes = std::max(sum.message_bytes, recorded.clients.message_bytes);
    }
    return add_flows(clients, sum);
  }

  // A message that the library rejects is lost, as it would be for an application.
  void send_next(Flow& flow) {
    const auto number = flow.sent++;
    const auto& target = flow.targets[number % flow.targets.size()];
    // Another partner in each round, so that messages cross all routes.
    const auto partner = number % flow.targets.size() + number / flow.targets.size();
    const auto subject = subject_of(target.receiver);
    const auto data = fmt::format("{:<{}}", number, flow.bytes);
    ledger.sent(target.receiver, static_cast<std::int64_t>(number), steady_clock::now());
    if (flow.responders.empty()) {
      static_cast<void>(flow.publishers[partner % flow.publishers.size()]->publish(subject, data));
    } else {
      const auto& responder = flow.responders[partner % flow.responders.size()];
      static_cast<void>(target.connection->publish(subject_of(responder.receiver), data, subject));
    }
  }

  double seconds() const {
    return std::chrono::duration<double>(steady_clock::now() - started_at).count();
  }

  void send(const std::stop_token& stop) {
    while (!stop.stop_requested() && !flows.empty()) {
      std::this_thread::sleep_for(kSendInterval);
      for (auto& flow : flows) {
        const auto due = static_cast<std::size_t>(seconds() * flow.per_second);
        while (flow.sent < due && !stop.stop_requested())
          send_next(flow);
      }
    }
  }
};

ClientLoad::ClientLoad(std::unique_ptr<State> state) : state_(std::move(state)) {}

ClientLoad::~ClientLoad() = default;

Result<std::unique_ptr<ClientLoad>> ClientLoad::start(const plan::Plan& sandbox,
                                                      const ClusterSnapshot& cluster,
                                                      std::int64_t max_clients,
                                                      probe::StepLedger& ledger,
                                                      const std::stop_token& stop) {
  const auto share = [](std::int64_t limit, std::int64_t count) {
    return count <= limit ? 1.0 : static_cast<double>(limit) / static_cast<double>(count);
  };
  const auto all = cluster.clients();
  auto state = std::make_unique<State>(State{.ledger = ledger, .original = all});
  state->client_share = share(max_clients, all.connections);
  state->rate_share =
      std::min(state->client_share, share(kMaxMessagesPerSecond, all.messages_per_second));
  for (const auto& name : sandbox.clusters()) {
    const auto added = state->add_cluster(sandbox, cluster, name, stop);
    if (added) continue;
    if (added.error().code == base::ErrorCode::canceled) return added.error();
    return base::Error(added.error().code,
                       fmt::format("the sandbox failed with {}: {}; limit them with --clients",
                                   base::count_of(state->connections.size(), "client"),
                                   added.error().what));
  }
  state->started_at = steady_clock::now();
  state->sender = std::jthread([raw = state.get()](const std::stop_token& end) { raw->send(end); });
  return std::unique_ptr<ClientLoad>(new ClientLoad(std::move(state)));
}

std::string ClientLoad::finish() {
  auto& state = *state_;
  state.sender = {};
  std::size_t messages = 0;
  for (const auto& flow : state.flows)
    messages += flow.responders.empty() ? flow.sent : 2 * flow.sent;
  const auto rate = static_cast<double>(messages) / state.seconds();
  const auto end = steady_clock::now() + kArrivalTimeout;
  while (state.ledger.is_waiting() && steady_clock::now() < end)
    std::this_thread::sleep_for(kSendInterval);
  return fmt::format(
      "{} of the cluster's {} clients, with {} and {:.0f} of its {} messages per second",
      state.connections.size(),
      state.original.connections,
      base::count_of(state.queue_groups, "queue group"),
      rate,
      state.original.messages_per_second);
}

}  // namespace rehearsal
