// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/client_model.h"

#include "cluster/client_library.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <set>

namespace rehearsal {

namespace {

using base::Json;

ClientType type_of(const nats::ConnInfo& client) {
  auto type = ClientType::publisher;
  for (const auto& subscription : client.subscriptions_list_detail) {
    if (!subscription.qgroup.empty()) return ClientType::queue_member;
    const bool is_inbox = subscription.subject.starts_with("_INBOX");
    type = std::min(type, is_inbox ? ClientType::requester : ClientType::subscriber);
  }
  return type;
}

}  // namespace

const char* key_of(ClientType type) {
  constexpr std::array kKeys = {"queue_members", "subscribers", "requesters", "publishers"};
  return kKeys[static_cast<std::size_t>(type)];
}

ClientCounts& ClientCounts::operator+=(const ClientCounts& other) {
  connections += other.connections;
  messages_per_second += other.messages_per_second;
  return *this;
}

ClientCounts ClientModel::total() const {
  ClientCounts sum;
  for (const auto& counts : types)
    sum += counts;
  return sum;
}

Json ClientModel::to_json() const {
  auto json = Json::object({{"queue_groups", queue_groups}, {"message_bytes", message_bytes}});
  for (const auto type : kClientTypes) {
    json.set(key_of(type),
             Json::object({{"connections", (*this)[type].connections},
                           {"messages_per_second", (*this)[type].messages_per_second}}));
  }
  return json;
}

ClientModel ClientModel::from_json(const Json& json) {
  const auto count = [](const Json& value) { return std::max<std::int64_t>(0, value.integer()); };
  ClientModel model{.queue_groups = count(json["queue_groups"]),
                    .message_bytes = count(json["message_bytes"])};
  for (const auto type : kClientTypes) {
    const auto& counts = json[key_of(type)];
    model[type] = {count(counts["connections"]), count(counts["messages_per_second"])};
  }
  return model;
}

ClientModel count_clients(const std::vector<nats::ConnInfo>& clients, base::WallTime now) {
  ClientModel model;
  std::map<ClientType, double> rates;
  std::set<std::pair<std::string, std::string>> groups;
  std::int64_t messages = 0;
  std::int64_t bytes = 0;
  for (const auto& client : clients) {
    if (cluster::is_natsctl_client(client)) continue;
    const auto type = type_of(client);
    ++model[type].connections;
    for (const auto& subscription : client.subscriptions_list_detail) {
      if (!subscription.qgroup.empty()) groups.emplace(subscription.subject, subscription.qgroup);
    }
    if (type == ClientType::publisher) continue;
    const std::chrono::duration<double> age = now - client.start;
    rates[type] += static_cast<double>(client.out_msgs) / std::max(1.0, age.count());
    messages += client.out_msgs;
    bytes += client.out_bytes;
  }
  for (const auto& [type, rate] : rates)
    model[type].messages_per_second = std::llround(std::ceil(rate));
  model.queue_groups = std::ssize(groups);
  model.message_bytes = bytes / std::max<std::int64_t>(1, messages);
  return model;
}

base::Result<ClientModel> read_clients(const cluster::Poller& poller, const std::string& node) {
  constexpr int kPage = 256;  // clients, each with all of its subscriptions
  std::vector<nats::ConnInfo> clients;
  for (;;) {
    const auto options = Json::object(
        {{"subscriptions_detail", true}, {"limit", kPage}, {"offset", std::ssize(clients)}});
    const auto response = TRY(poller.request(node, cluster::MonitoringEndpoint::connz, options));
    const auto page = TRY(nats::Connz::from_json(response));
    clients.insert(clients.end(), page.connections.begin(), page.connections.end());
    if (std::ssize(page.connections) < kPage) return count_clients(clients, page.now);
  }
}

}  // namespace rehearsal
