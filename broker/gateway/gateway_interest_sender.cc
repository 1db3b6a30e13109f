// SPDX-License-Identifier: Apache-2.0
#include "broker/gateway/gateway_interest_sender.h"

#include "broker/gateway/commands.h"
#include "broker/protocol/lines.h"
#include "nats/server_info.h"

namespace broker {

GatewayInterestSender::GatewayInterestSender(Worker& worker,
                                             InterestRegistry& registry,
                                             std::string cluster,
                                             SendFunction send)
    : InterestSender(worker, std::move(send)), registry_(registry), cluster_(std::move(cluster)) {}

void GatewayInterestSender::begin() {
  listening_ = true;
  registry_.add_listener(*this, nullptr);
  flush_now();
}

bool GatewayInterestSender::send_all_interest(const Account& account) {
  {
    const std::lock_guard lock(mutex_);
    AccountEntry& entry = entries_[account.index()];
    entry.name = account.name();
    if (entry.list_sent) return false;
    entry.list_sent = true;
    buffer_ += command(kInterestListStart, entry.name);
    for (const auto& [key, members] : entry.members) {
      if (key.second.empty()) append(entry, key, true);
    }
    buffer_ += command(kInterestListEnd, entry.name);
  }
  flush_now();
  return true;
}

void GatewayInterestSender::stop() {
  if (listening_) registry_.remove_listener(*this);
  listening_ = false;
  end();
}

std::vector<AccountInterest> GatewayInterestSender::accounts() const {
  const std::lock_guard lock(mutex_);
  std::vector<AccountInterest> all;
  for (const auto& [index, entry] : entries_) {
    if (entry.list_sent) all.push_back({.name = entry.name, .mode = InterestMode::interest_only});
  }
  return all;
}

// Ignores imported services, which the requester's server resolves itself, and the interest of
// other remote clusters, which they send themselves.
void GatewayInterestSender::on_change(const InterestChange& change) {
  const InterestSource::Kind kind = change.source.kind;
  if (kind == InterestSource::Kind::service || kind == InterestSource::Kind::gateway) return;
  {
    const std::lock_guard lock(mutex_);
    AccountEntry& entry = entries_[change.account.index()];
    entry.name = change.account.name();
    Key key(change.subject, change.queue);
    std::int32_t& members = entry.members[key];
    const bool had_interest = members > 0;
    members += change.change;
    const bool has_interest = members > 0;
    if (!has_interest) entry.members.erase(key);

    if (had_interest == has_interest) return;
    if (key.second.empty() && !entry.list_sent) return;
    append(entry, key, has_interest);
  }
  flush_soon();
}

void GatewayInterestSender::append(const AccountEntry& entry, const Key& key, bool has_interest) {
  buffer_ += has_interest ? rs_plus_line(entry.name, key.first, key.second, 1)
                          : rs_minus_line(entry.name, key.first, key.second);
}

std::string GatewayInterestSender::command(int number, const std::string& account) const {
  nats::ServerInfo info;
  info.gateway = cluster_;
  info.gateway_cmd = number;
  info.gateway_cmd_payload = account;
  return info_line(to_json(info).dump());
}

}  // namespace broker
