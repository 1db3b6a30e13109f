// SPDX-License-Identifier: Apache-2.0
#include "clients/expected_clients.h"

#include "cluster/client_library.h"

#include <algorithm>

namespace clients {

namespace {

using GroupKey = std::pair<std::string, std::string>;

constexpr auto kShortLife = std::chrono::seconds(10);

GroupKey group_of(const auto& client) {
  return {client.name, client.lang};
}

Presence total_presence(const ClientCounts& counts) {
  Presence total;
  for (const auto& [client, presence] : counts) {
    total.connections += presence.connections;
    total.subscribers += presence.subscribers;
  }
  return total;
}

// Load balancers and probes open connections and send nothing.
bool has_logged_in(const nats::ConnInfo& client) {
  return !client.name.empty() || !client.lang.empty() || client.subscriptions > 0 ||
         client.in_msgs > 0;
}

// Source: nats-server server/monitor.go, ClosedState.String
bool has_ended_itself(const nats::ConnInfo& closed) {
  return closed.reason == "Client Closed" || closed.reason == "Read Error";
}

// It may have unsubscribed before its end.
bool was_subscriber(const nats::ConnInfo& closed) {
  return closed.subscriptions > 0 || closed.out_msgs > 0;
}

struct Finished {
  Presence listed;  // connections that existed when the clients were listed
  int later = 0;
};

}  // namespace

const findings::Kind kMissingClients(
    {.id = "missing-clients",
     .severity = findings::Severity::risk,
     .why = "An application may have given up, and no longer receives or sends messages.",
     .explanation =
         "natsctl records the clients that it disconnects, and expects as many "
         "connections with the same name and library afterwards. It does not compare "
         "the subjects of their subscriptions. Accept this for clients that come and go, "
         "by name: missing-clients:batch-*, or missing-clients:unnamed for those "
         "without a name. natsctl then does not wait for these clients."});

std::string subject_of(const std::string& client_name) {
  return client_name.empty() ? "unnamed" : client_name;
}

bool is_expected_back(const nats::ConnInfo& client, const findings::Acceptances& accepted) {
  return !cluster::is_natsctl_client(client) && has_logged_in(client) &&
         !accepted.covers(kMissingClients.id, subject_of(client.name));
}

void ExpectedClients::add(const std::vector<nats::ConnInfo>& leaving,
                          const std::vector<nats::ConnInfo>& all,
                          const findings::Acceptances& accepted,
                          base::WallTime time) {
  std::map<GroupKey, std::vector<nats::ConnInfo>> current;
  for (const auto& client : all) {
    if (has_logged_in(client)) current[group_of(client)].push_back(client);
  }
  std::set<GroupKey> affected;
  for (const auto& client : leaving) {
    if (is_expected_back(client, accepted)) affected.insert(group_of(client));
  }
  for (const auto& key : affected) {
    auto& group = groups_[key];
    group.is_overdue = false;
    const auto& clients = current[key];
    auto counts = count_clients(clients);
    // Fewer than before: some are still missing.
    if (total_presence(counts) <= total_presence(group.clients)) continue;
    group.clients = std::move(counts);
    group.since = time;
    group.recent = static_cast<int>(std::ranges::count_if(
        clients, [&](const auto& client) { return time - client.start < kShortLife; }));
  }
}

ClientCounts ExpectedClients::update(const std::vector<nats::ConnInfo>& connections) {
  std::map<GroupKey, std::vector<nats::ConnInfo>> open;
  std::map<GroupKey, Finished> finished;
  for (const auto& client : connections) {
    const auto group = groups_.find(group_of(client));
    if (group == groups_.end() || !has_logged_in(client)) continue;
    if (!client.stop) {
      open[group->first].push_back(client);
    } else if (has_ended_itself(client) && *client.stop >= group->second.since) {
      auto& of_group = finished[group->first];
      if (client.start >= group->second.since) {
        ++of_group.later;
      } else {
        ++of_group.listed.connections;
        if (was_subscriber(client)) ++of_group.listed.subscribers;
      }
    }
  }
  ClientCounts absent;
  std::set<GroupKey> returned;
  for (auto& [key, group] : groups_) {
    const auto current = count_clients(open[key]);
    const auto expected = total_presence(group.clients);
    const auto found = total_presence(current);
    const auto& ended = finished[key];
    const int ended_connections = ended.listed.connections + std::min(ended.later, group.recent);
    if (found.connections + ended_connections < expected.connections ||
        found.subscribers + ended.listed.subscribers < expected.subscribers) {
      merge(absent, missing(group.clients, group.clients, current));
    } else {
      returned.insert(key);
    }
  }
  for (const auto& key : returned)
    groups_.erase(key);
  return absent;
}

void ExpectedClients::remove_finished(const std::vector<nats::ConnInfo>& closed) {
  for (const auto& client : closed) {
    const auto at = groups_.find(group_of(client));
    if (at == groups_.end() || !client.stop || !has_ended_itself(client)) continue;
    auto& group = at->second;
    if (was_subscriber(client) && *client.stop - client.start >= kShortLife) continue;
    const bool was_listed = client.start < group.since && group.since <= *client.stop;
    if (!was_listed) continue;
    auto& presence = group.clients[{client.name, client.ip, client.lang}];
    presence.connections = std::max(0, presence.connections - 1);
    presence.subscribers = std::clamp(
        presence.subscribers - (was_subscriber(client) ? 1 : 0), 0, presence.connections);
  }
}

void ExpectedClients::remove_accepted(const findings::Acceptances& accepted) {
  std::erase_if(groups_, [&](const auto& entry) {
    return accepted.covers(kMissingClients.id, subject_of(entry.first.first));
  });
}

void ExpectedClients::remove(const ClientCounts& clients) {
  for (const auto& [client, presence] : clients)
    groups_.erase(group_of(client));
}

bool ExpectedClients::is_waiting() const {
  return std::ranges::any_of(groups_, [](const auto& entry) { return !entry.second.is_overdue; });
}

void ExpectedClients::give_up() {
  for (auto& [key, group] : groups_)
    group.is_overdue = true;
}

base::Json ExpectedClients::to_json() const {
  auto clients = base::Json::array();
  for (const auto& [key, group] : groups_) {
    for (const auto& [client, presence] : group.clients) {
      clients.push(base::Json::object({{"name", client.name},
                                       {"ip", client.ip},
                                       {"lang", client.lang},
                                       {"connections", presence.connections},
                                       {"subscribers", presence.subscribers},
                                       {"since", base::format_time(group.since)},
                                       {"recent", group.recent},
                                       {"overdue", group.is_overdue}}));
    }
  }
  return base::Json::object(
      {{"clients", std::move(clients)},
       {"unlisted_nodes", std::vector(unlisted_nodes_.begin(), unlisted_nodes_.end())}});
}

ExpectedClients ExpectedClients::from_json(const base::Json& json) {
  ExpectedClients expected;
  for (const auto& item : json["clients"].items()) {
    const ClientKey client{item["name"].text(), item["ip"].text(), item["lang"].text()};
    auto& group = expected.groups_[group_of(client)];
    group.clients[client] = {static_cast<int>(item["connections"].integer()),
                             static_cast<int>(item["subscribers"].integer())};
    const auto since = base::parse_time(item["since"].text());
    group.since = since ? *since : base::WallTime::max();
    group.recent = static_cast<int>(item["recent"].integer());
    group.is_overdue = item["overdue"].boolean();
  }
  for (const auto& node : json["unlisted_nodes"].texts())
    expected.add_unlisted(node);
  return expected;
}

}  // namespace clients
