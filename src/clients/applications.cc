// SPDX-License-Identifier: Apache-2.0
#include "clients/applications.h"

#include "clients/client_balance.h"
#include "cluster/client_library.h"
#include "nats/protocol.h"

namespace clients {

namespace {

constexpr std::string_view kWordSeparators = "-_.:/@# ";
constexpr std::string_view kDecimalDigits = "0123456789";
constexpr std::size_t kMinGeneratedLength = 5;

bool is_instance_word(std::string_view word) {
  return word.find_first_of(kDecimalDigits) != std::string::npos &&
         (word.size() >= kMinGeneratedLength ||
          word.find_first_not_of(kDecimalDigits) == std::string::npos);
}

// "orders-7d9f8b6c5-xkqzp" -> "orders-*"
std::string without_instance(const std::string& name) {
  for (auto at = name.find_first_of(kWordSeparators); at != std::string::npos;) {
    const auto begin = at + 1;
    at = name.find_first_of(kWordSeparators, begin);
    if (is_instance_word(std::string_view(name).substr(begin, at - begin)))
      return name.substr(0, begin) + "*";
  }
  return name;
}

}  // namespace

Application application_of(const nats::ConnInfo& client) {
  const bool has_account = !client.account.empty() && client.account != nats::kGlobalAccount;
  const auto name = client.name.empty() ? "unnamed@" + client.ip : without_instance(client.name);
  return {.name = has_account ? client.account + "/" + name : name,
          .library = cluster::LibraryCount{client.lang, client.version}.name()};
}

base::Result<Applications> list_applications(const cluster::Poller& poller,
                                             const plan::Plan& plan) {
  Applications applications;
  const auto snapshot = poller.latest();
  for (const auto& [node, sample] : snapshot.nodes) {
    if (!plan.is_member(node) && !sample.varz) continue;
    auto clients = movable_clients(poller, node);
    if (!clients) return std::move(clients).error().in(node);
    for (const auto& client : *clients)
      applications[application_of(client)].push_back({node, client});
  }
  return applications;
}

}  // namespace clients
