// SPDX-License-Identifier: Apache-2.0
#include "clients/pacing.h"

#include "clients/client_balance.h"
#include "clients/traffic_pause.h"
#include "cluster/client_library.h"
#include "nats/protocol.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace clients {

namespace {

constexpr double kMaxCpu = 0.8;  // CPU utilization above which clients delay each other

using AccountSubject = std::pair<std::string, std::string>;

std::set<AccountSubject> subjects_of(const nats::ConnInfo& client) {
  std::set<AccountSubject> subjects;
  for (const auto& subject : client.subscriptions_list) {
    if (!subject.starts_with("_INBOX")) subjects.emplace(client.account, subject);
  }
  return subjects;
}

std::map<AccountSubject, int> count_subscribers(const Connections& all) {
  std::map<AccountSubject, int> counts;
  for (const auto& connection : all) {
    for (const auto& subject : subjects_of(connection.client))
      ++counts[subject];
  }
  return counts;
}

bool is_system_responder(const nats::ConnInfo& client) {
  return std::ranges::any_of(client.subscriptions_list, [](const std::string& subject) {
    return subject.starts_with("$SYS.REQ.");
  });
}

// A disconnect cannot be timed before the connection has shown its rhythm. If a message is due while
// the client is away, the server drops its pull request, and Fetch of nats.go waits for 10 s.
bool has_just_resumed_pulling(const nats::ConnInfo& client, base::WallTime now) {
  return std::chrono::abs(now - client.start) < std::chrono::seconds(1) &&
         std::ranges::any_of(client.subscriptions_list, cluster::is_pull_inbox);
}

// Returns the client attributes that stay the same across a reconnect.
auto identity_of(const nats::ConnInfo& client) {
  return std::tuple(
      client.account, client.name.empty() ? "" : cluster::application_name(client), client.lang);
}

}  // namespace

std::vector<nats::ConnInfo> choose_batch(const std::vector<nats::ConnInfo>& candidates,
                                         const Connections& all,
                                         int size) {
  const auto subscribers = count_subscribers(all);
  std::map<AccountSubject, int> offline;
  const auto can_spare_another = [&](const AccountSubject& subject) {
    const auto total = subscribers.find(subject);
    return total == subscribers.end() || offline[subject] < std::max(1, total->second / 2);
  };

  std::vector<nats::ConnInfo> batch;
  for (const auto& client : candidates) {
    if (std::ssize(batch) == size) break;
    if (is_system_responder(client)) {
      if (batch.empty()) return {client};
      continue;
    }
    const auto subjects = subjects_of(client);
    if (!std::ranges::all_of(subjects, can_spare_another)) continue;
    for (const auto& subject : subjects)
      ++offline[subject];
    batch.push_back(client);
  }
  return batch;
}

std::vector<nats::ConnInfo> find_safe_to_disconnect(const std::string& node,
                                                    const Connections& all,
                                                    const std::vector<nats::ConnInfo>& closed,
                                                    const ExpectedClients& expected,
                                                    base::WallTime now) {
  std::set<Application> short_lived;
  for (const auto& client : closed) {
    if (was_closed_by_client(client) && *client.stop - client.start < kShortLife)
      short_lived.insert(application_of(client));
  }

  const auto subscribers = count_subscribers(all);
  const auto has_only_one = [&](const auto& subject) { return subscribers.at(subject) == 1; };
  std::vector<nats::ConnInfo> clients;
  for (const auto& [server, client] : all) {
    if (server != node || !is_application(client) || client.type == "mqtt") continue;
    if (now - client.start < kShortLife && short_lived.contains(application_of(client))) continue;
    if (has_just_resumed_pulling(client, now)) continue;
    const bool moves_well =
        expected.has_reconnected(client) && has_pauses(client) && !is_system_responder(client);
    if (moves_well || std::ranges::none_of(subjects_of(client), has_only_one))
      clients.push_back(client);
  }
  return clients;
}

bool is_auth_observable(const nats::ConnInfo& client) {
  return client.subscriptions > 0 ||
         (!client.account.empty() && client.account != nats::kGlobalAccount);
}

Arrivals find_arrivals(const std::string& node,
                       const std::vector<nats::ConnInfo>& batch,
                       const Connections& before,
                       const Connections& now) {
  std::set<std::pair<std::string, std::uint64_t>> old;
  for (const auto& connection : before)
    old.insert(connection.id());
  std::multimap<decltype(identity_of({})), const nats::ConnInfo*> awaited;
  for (const auto& client : batch)
    awaited.emplace(identity_of(client), &client);

  Arrivals arrivals;
  for (const auto& connection : now) {
    if (old.contains(connection.id())) continue;
    const bool is_subscriber = connection.client.subscriptions > 0;
    const auto [first, last] = awaited.equal_range(identity_of(connection.client));
    auto match = std::find_if(first, last, [&](const auto& entry) {
      return (entry.second->subscriptions > 0) == is_subscriber;
    });
    if (match == last && is_subscriber) match = first;
    if (match != last && cluster::has_attempted_auth(connection.client)) {
      awaited.erase(match);
      ++(connection.node == node ? arrivals.returned : arrivals.moved);
    } else if (!is_subscriber && connection.client.in_msgs == 0) {
      arrivals.authenticating.insert(connection.id());
    }
  }

  for (const auto& [identity, client] : awaited)
    arrivals.missing.push_back(*client);
  return arrivals;
}

bool are_others_busy(const std::string& node,
                     const cluster::Snapshot& before,
                     const cluster::Snapshot& now) {
  return std::ranges::any_of(now.nodes, [&](const auto& entry) {
    const auto& varz = entry.second.varz;
    if (entry.first == node || !varz) return false;
    const auto* earlier = before.find(entry.first);
    return varz->cpu / 100 / std::max(varz->cores, 1) > kMaxCpu ||
           (earlier && earlier->varz && varz->slow_consumers > earlier->varz->slow_consumers);
  });
}

Departures::Departures(const std::vector<nats::ConnInfo>& notified) {
  for (const auto& client : notified)
    subscriptions_[client.cid] = {client.subscriptions, client.subscriptions};
}

bool Departures::update(const std::vector<nats::ConnInfo>& connected) {
  auto departed = std::exchange(subscriptions_, {});
  bool is_draining = false;
  for (const auto& client : connected) {
    auto notified = departed.extract(client.cid);
    if (!notified) continue;
    auto& [when_notified, latest, have_grown] = notified.mapped();
    have_grown |= client.subscriptions > std::exchange(latest, client.subscriptions);
    // Libraries keep the inbox for responses until the end of a drain.
    is_draining |= latest <= 1 && latest < when_notified && !have_grown;
    subscriptions_.insert(std::move(notified));
  }
  // In a large fleet, a few clients leave every second anyway.
  constexpr std::size_t kClientsPerUsualDeparture = 1000;
  return is_draining || departed.size() > subscriptions_.size() / kClientsPerUsualDeparture;
}

}  // namespace clients
