// SPDX-License-Identifier: Apache-2.0
#include "cluster/account_names.h"

#include "cluster/raft_groups.h"

#include <algorithm>

namespace cluster {

namespace {

// Paths, their patterns and the texts of /healthz give these characters a meaning.
bool fits_into_path(const std::string& name) {
  const auto is_control = [](unsigned char character) { return character < ' '; };
  return !name.empty() && name.find_first_of("/*,>'\"") == std::string::npos &&
         !name.contains(": ") && std::ranges::none_of(name, is_control) && !is_account_key(name);
}

}  // namespace

bool is_account_key(const std::string& text) {
  constexpr std::size_t kKeyLength = 56;
  // The ID of a post-quantum key has up to 111 characters. Source: the README of nats-io/nkeys 0.5.1.
  return (text.size() == kKeyLength || (text.size() > kKeyLength && text.starts_with("APQ"))) &&
         text.front() == 'A' &&
         text.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ234567") == std::string::npos;
}

void AccountNames::apply(nats::Jsz& jsz) {
  const std::lock_guard lock(mutex_);
  bool has_learned = false;
  for (const auto& listed : jsz.account_details) {
    if (!is_account_key(listed.id)) continue;
    const auto [known, is_new] = accounts_.try_emplace(listed.id, Account{listed.name, {}});
    const bool is_new_claim =
        !listed.stream_detail.empty() && claims_[known->second.reported].insert(listed.id).second;
    has_learned = has_learned || is_new || is_new_claim;
  }
  if (has_learned) choose_names();
  for (auto& listed : jsz.account_details) {
    if (const auto known = accounts_.find(listed.id); known != accounts_.end())
      listed.name = known->second.name;
  }
}

// Source: nats-server server/monitor.go, healthz: "JetStream stream 'ID > ORDERS' is not current".
void AccountNames::apply(nats::Healthz& health) const {
  const std::lock_guard lock(mutex_);
  const auto name_of = [&](const std::string& id) {
    const auto known = accounts_.find(id);
    return known == accounts_.end() ? id : known->second.name;
  };
  const auto rename_in = [&](std::string text) {
    const auto quote = text.find('\'');
    const auto end = text.find(" > ", quote);
    if (end == std::string::npos) return text;
    const auto id = text.substr(quote + 1, end - quote - 1);
    return text.replace(quote + 1, id.size(), name_of(id));
  };

  health.error = rename_in(health.error);
  if (!health.errors) return;
  auto errors = health.errors->items();
  for (auto& error : errors) {
    if (error["stream"].text().empty()) continue;
    error.set("account", name_of(error["account"].text()));
    error.set("error", rename_in(error["error"].text()));
  }
  health.errors = base::Json(std::move(errors));
}

void AccountNames::keep(const JetStreamBaseline& recorded) {
  const std::lock_guard lock(mutex_);
  keeps_names_ = true;
  for (const auto& [key, stream] : recorded.streams) {
    for (const auto& text : {key, path_of(key)})
      in_keys_.insert(text.substr(0, text.rfind('/')));
  }
  for (const auto& [id, name] : recorded.accounts) {
    auto& account = accounts_.try_emplace(id, Account{name, name}).first->second;
    if (account.name != name) ++revision_;
    account.name = name;
    account.is_kept = true;
    claims_[name].insert(id);
  }
  choose_names();
}

void AccountNames::choose_names() {
  for (auto& [id, account] : accounts_) {
    if (account.is_kept) continue;
    const auto& claims = claims_[account.reported];
    const bool is_free =
        claims.size() == claims.count(id) &&
        (fits_into_path(account.reported) ||
         (in_keys_.contains(account.reported) && !is_account_key(account.reported)));
    const auto& name = is_free ? account.reported : id;
    if (!account.name.empty() && account.name != name) ++revision_;
    account.name = name;
    account.is_kept = keeps_names_ && claims.contains(id);
  }
}

std::uint64_t AccountNames::revision() const {
  const std::lock_guard lock(mutex_);
  return revision_;
}

}  // namespace cluster
