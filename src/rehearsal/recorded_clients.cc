// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/recorded_clients.h"

#include "base/text.h"
#include "cluster/client_library.h"
#include "config/access.h"
#include "config/permissions.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

namespace rehearsal {

namespace {

constexpr std::size_t kMaxRecordedSubscriptions = 200;
constexpr std::size_t kMinGeneratedToken = 20;  // characters; a NUID has 22

struct ConnectedUser {
  std::set<std::string> applications;
  std::set<std::pair<std::string, std::string>> subscriptions;  // subject and queue group
};

std::string without_generated_tokens(const std::string& subject) {
  auto tokens = base::split(subject, '.');
  for (auto& token : tokens) {
    if (token.size() >= kMinGeneratedToken &&
        std::ranges::all_of(token, [](unsigned char c) { return std::isalnum(c) != 0; }))
      token = "ID";
  }
  return base::join(tokens, ".");
}

nats::SubInfo make_subscription(const std::string& subject, const std::string& queue) {
  nats::SubInfo subscription;
  subscription.subject = subject;
  subscription.qgroup = queue;
  return subscription;
}

}  // namespace

std::vector<nats::ConnInfo> summarize_clients(const std::vector<nats::ConnInfo>& clients,
                                              const config::ServerConfig& config) {
  const auto auth = config.client_auth();
  if (!auth || auth->token) return {};
  auto permissions = config::permissions_by_user(config);

  std::map<std::tuple<std::string, std::string, std::string>, ConnectedUser> users;
  for (const auto& client : clients) {
    if (cluster::is_natsctl_client(client) || !config::uses_client_auth(client, config) ||
        config::next_account(client, *auth) != nats::account_of(client))
      continue;
    const auto name = auth->accounts.contains(client.authorized_user) ? client.authorized_user : "";
    auto& user = users[{nats::account_of(client), name, client.type}];
    if (!client.name.empty()) user.applications.insert(cluster::application_name(client));
    for (const auto& subscription : client.subscriptions_list_detail) {
      const auto subject = without_generated_tokens(subscription.subject);
      // A permission may name the token that was replaced.
      if (!permissions[name].subscribe.allows(subject, subscription.qgroup)) continue;
      user.subscriptions.emplace(subject, subscription.qgroup);
      if (user.subscriptions.size() > kMaxRecordedSubscriptions)
        user.subscriptions.erase(std::prev(user.subscriptions.end()));
    }
  }

  std::vector<nats::ConnInfo> summary;
  for (const auto& [key, user] : users) {
    auto& client = summary.emplace_back();
    std::tie(client.account, client.authorized_user, client.type) = key;
    client.name = user.applications.empty() ? "unnamed" : *user.applications.begin();
    for (const auto& [subject, queue] : user.subscriptions)
      client.subscriptions_list_detail.push_back(make_subscription(subject, queue));
  }
  return summary;
}

base::Json clients_to_json(const std::vector<nats::ConnInfo>& clients) {
  auto list = base::Json::array();
  for (const auto& client : clients) {
    std::vector<std::string> subscriptions;  // in the format of a permission
    for (const auto& one : client.subscriptions_list_detail)
      subscriptions.push_back(one.subject + (one.qgroup.empty() ? "" : " " + one.qgroup));
    list.push(base::Json::object({{"account", client.account},
                                  {"user", client.authorized_user},
                                  {"type", client.type},
                                  {"application", client.name},
                                  {"subscriptions", subscriptions}}));
  }
  return list;
}

std::vector<nats::ConnInfo> clients_from_json(const base::Json& json) {
  std::vector<nats::ConnInfo> clients;
  for (const auto& entry : json.items()) {
    auto& client = clients.emplace_back();
    client.account = entry["account"].text();
    client.authorized_user = entry["user"].text();
    client.type = entry["type"].text();
    client.name = entry["application"].text();
    for (const auto& text : entry["subscriptions"].texts()) {
      const auto space = std::min(text.find(' '), text.size());
      client.subscriptions_list_detail.push_back(
          make_subscription(text.substr(0, space), text.substr(std::min(space + 1, text.size()))));
    }
  }
  return clients;
}

}  // namespace rehearsal
