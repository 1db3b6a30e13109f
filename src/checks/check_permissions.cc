// SPDX-License-Identifier: Apache-2.0
#include "base/first_few.h"
#include "checks/config_checks.h"
#include "checks/running_node.h"
#include "cluster/client_library.h"
#include "config/access.h"
#include "config/permissions.h"

#include <fmt/core.h>

namespace checks {

const findings::Kind kPermissionRevoked(
    {.id = "permission-revoked",
     .severity = findings::Severity::risk,
     .why = "These clients would stay connected, but their messages would be dropped.",
     .explanation =
         "A server removes any subscriptions that its new config denies. Client libraries do not "
         "resubscribe until they reconnect, even after a rollback.\n\nWith --config or --edit, "
         "natsctl also reports connected users who would lose permission to publish to a stream "
         "that received a message in the last hour. The subject of this risk is the user."});

namespace {

// The subjects of recently written streams on all servers, by account and stream name.
using ActiveStreams = std::map<std::string, std::map<std::string, std::vector<std::string>>>;

ActiveStreams find_active_streams(const cluster::Snapshot& now) {
  ActiveStreams streams;
  for (const auto& [node, sample] : now.nodes) {
    if (!sample.jetstream) continue;
    const auto& jsz = sample.jetstream->jsz;
    for (const auto& account : jsz.account_details) {
      for (const auto& stream : account.stream_detail) {
        if (nats::was_written_recently(stream, jsz.now))
          streams[account.name][stream.name] = stream.config.subjects;
      }
    }
  }
  return streams;
}

// The access that one user would lose.
struct Revocation {
  std::set<std::string> subscribers;
  std::set<std::string> subscriptions;
  std::set<std::string> clients;
  std::set<std::string> streams;  // "orders.eu (stream ORDERS)"
};

void add_denied_subscriptions(Revocation& lost,
                              const nats::ConnInfo& client,
                              const config::SubjectPermission& next) {
  for (const auto& subscription : client.subscriptions_list_detail) {
    // The server makes these subscriptions for MQTT clients, and allows them implicitly.
    if (subscription.subject.starts_with("$MQTT.") ||
        next.allows(subscription.subject, subscription.qgroup))
      continue;
    lost.subscribers.insert(cluster::instance_name(client));
    lost.subscriptions.insert(subscription.subject);
  }
}

void add_denied_streams(Revocation& lost,
                        const ActiveStreams::mapped_type& streams,
                        const config::SubjectPermission& current,
                        const config::SubjectPermission& next) {
  for (const auto& [stream, subjects] : streams) {
    for (const auto& subject : subjects) {
      if (const auto revoked = config::find_revoked_subject(current, next, subject))
        lost.streams.insert(fmt::format("{} (stream {})", *revoked, stream));
    }
  }
}

findings::Findings report_revocations(const std::map<std::string, Revocation>& by_user) {
  const auto few = [](const std::set<std::string>& names) {
    return base::first_few({names.begin(), names.end()}, 3);
  };
  const auto* remedy = "Fix the user's permissions unless this is intentional.";
  findings::Findings found;
  for (const auto& [user, lost] : by_user) {
    if (!lost.subscriptions.empty())
      found.push_back(
          kPermissionRevoked.at(user,
                                fmt::format("The new config no longer lets {} subscribe to {}.",
                                            few(lost.subscribers),
                                            few(lost.subscriptions)),
                                remedy));
    if (!lost.streams.empty())
      found.push_back(
          kPermissionRevoked.at(user,
                                fmt::format("The new config no longer lets {} publish to {}.",
                                            few(lost.clients),
                                            few(lost.streams)),
                                remedy));
  }
  return found;
}

}  // namespace

findings::Findings check_permissions(const Input& input) {
  auto streams = find_active_streams(input.now);
  std::map<std::string, Revocation> by_user;
  std::mutex mutex;
  auto found = check_running_nodes(input, [&](const RunningNode& running) -> findings::Findings {
    const auto next = config::permissions_by_user(running.config);
    if (next.empty() || !running.pending_edit()) return {};
    const auto clients =
        input.poller->clients(running.node.name, cluster::Poller::Subjects::detail);
    if (!clients) return {clients_not_listed(running.node.name, clients.error())};
    const auto* replaced = running.config.replaced();
    auto current = replaced ? config::permissions_by_user(*replaced) : next;

    const std::lock_guard guard(mutex);
    std::set<std::string> compared;
    for (const auto& client : *clients) {
      const auto& user = client.authorized_user;
      if (!next.contains(user) || !config::uses_client_auth(client, running.config)) continue;
      auto& lost = by_user[user];
      lost.clients.insert(cluster::instance_name(client));
      add_denied_subscriptions(lost, client, next.at(user).subscribe);
      if (compared.insert(user).second)
        add_denied_streams(lost,
                           streams[config::account_of(client)],
                           current[user].publish,
                           next.at(user).publish);
    }
    return {};
  });

  findings::append(found, report_revocations(by_user));
  return found;
}

}  // namespace checks
