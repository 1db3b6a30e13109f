// SPDX-License-Identifier: Apache-2.0
#include "broker/server/resolvers.h"

namespace broker {

void DirResolver::set_remote_fetch(FetchFunction fetch_remote) {
  const std::lock_guard lock(mutex_);
  remote_fetch_ = std::move(fetch_remote);
}

void DirResolver::set_change_listener(ChangeCallback on_change) {
  const std::lock_guard lock(mutex_);
  on_change_ = std::move(on_change);
}

base::Result<std::string> DirResolver::load_cached(const std::string& account) {
  auto token = jwt_store_->load(account);
  if (token || token.error().code != base::ErrorCode::not_found) return token;
  const std::lock_guard lock(mutex_);
  if (!remote_fetch_) return token;
  return base::Error(base::ErrorCode::timeout, "the account's JWT has to be fetched");
}

base::Result<std::string> DirResolver::fetch(const std::string& account) {
  auto token = jwt_store_->load(account);
  if (token) return token;
  FetchFunction fetch_remote;
  {
    const std::lock_guard lock(mutex_);
    fetch_remote = remote_fetch_;
  }
  if (!fetch_remote) return token;
  auto found = TRY(fetch_remote(account));
  TRY(store(account, found));
  return found;
}

base::Result<void> DirResolver::store(const std::string& account, const std::string& token) {
  const bool is_new = TRY(jwt_store_->save_if_newer(account, token));
  const std::lock_guard lock(mutex_);
  if (is_new && on_change_) on_change_(account);
  return {};
}

base::Result<void> DirResolver::save(const std::string& account, const std::string& token) {
  const bool is_new = TRY(jwt_store_->save(account, token));
  const std::lock_guard lock(mutex_);
  if (is_new && on_change_) on_change_(account);
  return {};
}

}  // namespace broker
