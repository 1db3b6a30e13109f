// SPDX-License-Identifier: Apache-2.0
#include "cluster/io/leaders.h"

#include "base/base64.h"
#include "base/text.h"
#include "cluster/temp_node_access.h"
#include "net/credential_files.h"
#include "plan/nats_context.h"
#include "plan/tls_settings.h"
#include "rules/behavior.h"

#include <algorithm>

#include <fmt/core.h>

namespace cluster {

namespace {

// Returns the public key of the account of the user in a credentials file; empty if it has none. The
// server verifies the signature. Source: NATS documentation, decentralized JWT authentication.
std::string account_in(const plan::fs::path& creds) {
  const auto user = net::read_creds(creds);
  if (!user) return {};
  const auto payload = base::from_base64(base::split(user->jwt, '.').at(1));
  const auto claims = base::Json::parse(payload ? *payload : "");
  return claims ? (*claims)["nats"]["issuer_account"].text((*claims)["iss"].text()) : "";
}

// Monitoring names an account by its key or by the name in its JWT, depending on the release.
std::map<std::string, plan::Auth> credentials_by_account(const plan::Auth& auth,
                                                         const Snapshot& now) {
  std::map<std::string, plan::Auth> credentials;
  for (const auto& file : plan::creds_files(auth)) {
    if (const auto [login, is_new] = credentials.try_emplace(account_in(file), auth); is_new)
      login->second.creds = file;
  }
  for (const auto& [node, sample] : now.nodes) {
    if (!sample.jetstream) continue;
    for (const auto& account : sample.jetstream->jsz.account_details) {
      if (credentials.contains(account.id))
        credentials.try_emplace(account.name, credentials.at(account.id));
    }
  }
  return credentials;
}

}  // namespace

bool is_domain_of_temp_node(const plan::Plan& plan,
                            const Snapshot& snapshot,
                            const std::string& domain) {
  if (!plan.temp_node) return false;
  const auto members = plan.nodes_of_cluster(plan.cluster_of(plan.temp_node->node.name));
  return std::any_of(members.begin(), members.end(), [&](const plan::Node* node) {
    const auto* sample = snapshot.find(node->name);
    return sample && has_jetstream(*sample) && domain_of(*sample) == domain;
  });
}

LeaderOverview find_leaders(Poller& poller) {
  LeaderOverview result{.snapshot = poller.fetch(), .groups = {}};
  for (auto& [key, group] : raft_groups(result.snapshot)) {
    const auto* leader = group.leader();
    if (leader && !leader->replicas().empty())
      result.groups.emplace_hint(result.groups.end(), key, std::move(group));
  }
  return result;
}

std::vector<std::string> LeaderOverview::led_by(const std::string& node) const {
  std::vector<std::string> keys;
  for (const auto& [key, group] : groups) {
    if (group.leader()->node == node) keys.push_back(key);
  }
  return keys;
}

base::Result<JetStreamApi> open_api(const plan::Plan& plan,
                                    const Poller& poller,
                                    const Snapshot& snapshot,
                                    const std::string& domain) {
  const auto* system = poller.system();
  if (system && is_domain_of_temp_node(plan, snapshot, domain)) {
    const auto* temp = snapshot.find(plan.temp_node->node.name);
    const bool may_run = system->settings().generated && !(temp && temp->is_port_closed());
    if (may_run || (temp && gives_access(*temp)))
      return JetStreamApi::of_every_account(temp_node_settings(*plan.temp_node));
  }
  std::vector<std::string> servers;
  for (const auto& node : plan.nodes) {
    const auto* sample = snapshot.find(node.name);
    if (sample && sample->varz && domain_of(*sample) == domain)
      servers.push_back(net::client_url(node));
  }
  if (servers.empty()) return base::Error(base::ErrorCode::not_found, "no server is responding");
  const auto auth = plan::with_tls_of(plan.auth, plan);
  if (plan::creds_files(auth).size() <= 1) return JetStreamApi::open(servers, auth);
  return JetStreamApi::of_some_accounts(servers, credentials_by_account(auth, snapshot));
}

bool would_reject_natsctl(const plan::Plan& plan, const Sample& sample) {
  return sample.varz && (sample.varz->auth_required || sample.varz->tls_required) &&
         plan.auth.empty();
}

std::string count_of_groups(const LeaderOverview& leaders, const std::vector<std::string>& keys) {
  std::size_t streams = 0;
  for (const auto& key : keys)
    streams += leaders.groups.at(key).consumer.empty() ? 1 : 0;
  return fmt::format("{} and {}",
                     base::count_of(streams, "stream"),
                     base::count_of(keys.size() - streams, "consumer"));
}

}  // namespace cluster
