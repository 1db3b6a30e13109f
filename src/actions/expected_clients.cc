// SPDX-License-Identifier: Apache-2.0
#include "actions/expected_clients.h"

#include "monitor/client_library.h"

#include <algorithm>

#include <fnmatch.h>

namespace actions {

namespace {

using GroupKey = std::pair<std::string, std::string>;

constexpr auto kShortLife = std::chrono::seconds(10);

GroupKey group_of(const auto& client) {
  return {client.name, client.lang};
}

std::map<GroupKey, ClientCounts> count_by_group(const std::vector<nats::ConnInfo>& clients) {
  std::map<GroupKey, ClientCounts> groups;
  for (const auto& entry : count_clients(clients))
    groups[group_of(entry.first)].insert(entry);
  return groups;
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

bool matches_client(const std::vector<std::string>& patterns, const nats::ConnInfo& client) {
  const auto* name = client.name.empty() ? "unnamed" : client.name.c_str();
  return std::ranges::any_of(
      patterns, [&](const auto& pattern) { return ::fnmatch(pattern.c_str(), name, 0) == 0; });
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

void ExpectedClients::add(const std::vector<nats::ConnInfo>& leaving,
                          const std::vector<nats::ConnInfo>& all,
                          const std::vector<std::string>& accepted,
                          base::WallTime time) {
  std::vector<nats::ConnInfo> logged_in;
  std::ranges::copy_if(all, std::back_inserter(logged_in), has_logged_in);
  auto current = count_by_group(logged_in);
  std::map<GroupKey, int> recent;
  for (const auto& client : logged_in) {
    if (time - client.start < kShortLife) ++recent[group_of(client)];
  }
  std::set<GroupKey> affected;
  for (const auto& client : leaving) {
    if (!monitor::is_natsctl_client(client) && has_logged_in(client) &&
        !matches_client(accepted, client))
      affected.insert(group_of(client));
  }
  for (const auto& key : affected) {
    auto& group = groups_[key];
    group.is_overdue = false;
    // Fewer than before: some are still missing.
    if (total_presence(current[key]) > total_presence(group.clients))
      group = {current[key], time, recent[key]};
  }
}

ClientCounts ExpectedClients::update(const std::vector<nats::ConnInfo>& connections) {
  std::vector<nats::ConnInfo> open;
  std::map<GroupKey, Finished> finished;
  for (const auto& client : connections) {
    const auto group = groups_.find(group_of(client));
    if (group == groups_.end() || !has_logged_in(client)) continue;
    if (!client.stop) {
      open.push_back(client);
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
  auto current = count_by_group(open);
  ClientCounts absent;
  std::erase_if(groups_, [&](const auto& entry) {
    const auto& before = entry.second.clients;
    const auto expected = total_presence(before);
    const auto found = total_presence(current[entry.first]);
    const auto& ended = finished[entry.first];
    const int ended_connections =
        ended.listed.connections + std::min(ended.later, entry.second.recent);
    if (found.connections + ended_connections >= expected.connections &&
        found.subscribers + ended.listed.subscribers >= expected.subscribers)
      return true;
    merge(absent, missing(before, before, current[entry.first]));
    return false;
  });
  return absent;
}

void ExpectedClients::remove_finished(const std::vector<nats::ConnInfo>& closed) {
  for (const auto& client : closed) {
    const auto group = groups_.find(group_of(client));
    if (group == groups_.end() || !client.stop || !has_ended_itself(client)) continue;
    const auto since = group->second.since;
    const bool was_listed = client.start < since && since <= *client.stop;
    if (!was_listed || (was_subscriber(client) && *client.stop - client.start >= kShortLife))
      continue;
    auto& presence = group->second.clients[{client.name, client.ip, client.lang}];
    presence.connections = std::max(0, presence.connections - 1);
    presence.subscribers = std::clamp(
        presence.subscribers - (was_subscriber(client) ? 1 : 0), 0, presence.connections);
  }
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

}  // namespace actions
