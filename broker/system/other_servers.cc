// SPDX-License-Identifier: Apache-2.0
#include "broker/system/other_servers.h"

#include "base/text.h"
#include "broker/log/log.h"

namespace broker {

namespace {

using base::Json;

constexpr base::nanoseconds kMaxSilence = std::chrono::seconds(150);

}  // namespace

// Records contact with a server and returns its entry, or null if `id` is empty or this server's.
OtherServers::ServerEntry* OtherServers::on_gossip(const std::string& id) {
  if (id.empty() || id == server_.id()) return nullptr;
  ServerEntry& other = others_[id];
  other.last_contact = std::chrono::steady_clock::now();
  size_ = others_.size();
  return &other;
}

// Takes the server ID from the subject to avoid parsing the payload, which lists every route and is
// sent to every server.
void OtherServers::on_statistics(const ServiceRequest& event) {
  const auto tokens = base::split(event.subject, '.');
  if (tokens.size() > 2) on_gossip(tokens[2]);
}

void OtherServers::on_connection_counts(const ServiceRequest& event) {
  const auto event_json = Json::parse(event.payload);
  ServerEntry* const other = event_json ? on_gossip((*event_json)["server"]["id"].text()) : nullptr;
  if (other == nullptr) return;
  Account* const account = server_.accounts().find((*event_json)["acc"].text());
  if (account == nullptr) return;  // account unused on this server
  set(*other, *account, {(*event_json)["conns"].integer(), (*event_json)["leafnodes"].integer()});
  close_surplus(*account);
}

void OtherServers::set(ServerEntry& other, Account& account, Count count) {
  Count& found = other.counts[&account];
  account.remote_clients() += count.clients - found.clients;
  account.remote_leafs() += count.leafs - found.leafs;
  account.remote_servers() += (count.is_any() ? 1 : 0) - (found.is_any() ? 1 : 0);
  found = count;
}

void OtherServers::on_server_shutdown(const ServiceRequest& event) {
  const auto tokens = base::split(event.subject, '.');
  if (tokens.size() > 2) remove(std::string(tokens[2]));
}

void OtherServers::remove(const std::string& id) {
  const auto found = others_.find(id);
  if (found == others_.end()) return;
  for (auto& [account, count] : found->second.counts) {
    account->remote_clients() -= count.clients;
    account->remote_leafs() -= count.leafs;
    account->remote_servers() -= count.is_any() ? 1 : 0;
  }
  others_.erase(found);
  size_ = others_.size();
}

void OtherServers::remove_silent_servers(base::Time now) {
  std::vector<std::string> silent;
  for (const auto& [id, other] : others_) {
    if (now - other.last_contact > kMaxSilence) silent.push_back(id);
  }
  for (const std::string& id : silent) {
    log::debug("Detected orphan remote server: \"{}\"", id);
    remove(id);
  }
}

void OtherServers::close_surplus(Account& account) {
  const std::int64_t max_connections = account.settings()->rules.limits.max_connections;
  const std::int64_t total = account.clients() + account.remote_clients();
  if (max_connections >= 0 && total > max_connections)
    server_.close_newest_clients(account, static_cast<std::size_t>(total - max_connections));
}

}  // namespace broker
