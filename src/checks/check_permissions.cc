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

void add_revocations(std::map<std::string, Revocation>& by_user,
                     const ProposedConfig& proposed,
                     const ActiveStreams& streams) {
  const auto next = config::permissions_by_user(proposed.next);
  auto current = config::permissions_by_user(proposed.current);
  std::set<std::string> compared;
  for (const auto& client : proposed.clients) {
    const auto& user = client.authorized_user;
    if (!next.contains(user) || !config::uses_client_auth(client, proposed.next)) continue;
    auto& lost = by_user[user];
    lost.clients.insert(cluster::instance_name(client));
    add_denied_subscriptions(lost, client, next.at(user).subscribe);
    const auto own = streams.find(nats::account_of(client));
    if (compared.insert(user).second && own != streams.end())
      add_denied_streams(lost, own->second, current[user].publish, next.at(user).publish);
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

findings::Findings check_permissions(const Input& input) {
  if (input.poller == nullptr) return {};  // see check_proposed_permissions()
  const auto streams = find_active_streams(input.now);
  std::map<std::string, Revocation> by_user;
  std::mutex mutex;
  auto found = check_running_nodes(input, [&](const RunningNode& running) -> findings::Findings {
    if (config::permissions_by_user(running.config).empty() || !running.pending_edit()) return {};
    const auto clients =
        input.poller->clients(running.node.name, cluster::Poller::Subjects::detail);
    if (!clients) return {clients_not_listed(running.node.name, clients.error())};
    const auto* replaced = running.config.replaced();
    const std::lock_guard guard(mutex);
    add_revocations(
        by_user,
        {running.node.name, replaced ? *replaced : running.config, running.config, *clients},
        streams);
    return {};
  });

  findings::append(found, report_revocations(by_user));
  return found;
}

findings::Findings check_proposed_permissions(const std::vector<ProposedConfig>& configs,
                                              const ActiveStreams& streams) {
  std::map<std::string, Revocation> by_user;
  for (const auto& proposed : configs)
    add_revocations(by_user, proposed, streams);
  return report_revocations(by_user);
}

}  // namespace checks
