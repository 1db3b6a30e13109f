// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/accounts/account_resolver.h"
#include "broker/accounts/dir_jwt_store.h"
#include "broker/server/trust_options.h"

#include <functional>
#include <memory>
#include <mutex>

namespace broker {

// `resolver: URL(...)`: fetches account JWTs over HTTP or HTTPS.
// Source: nats-server server/accounts.go (URLAccResolver)
class UrlResolver final : public AccountResolver {
 public:
  UrlResolver(std::string url, std::shared_ptr<const TlsContext> tls, base::nanoseconds timeout)
      : url_(std::move(url)), tls_(std::move(tls)), timeout_(timeout) {}

  base::Result<std::string> load_cached(const std::string& account) override;
  base::Result<std::string> fetch(const std::string& account) override;
  base::Result<void> store(const std::string& account, const std::string& token) override;

 private:
  const std::string url_;  // ends with '/'
  const std::shared_ptr<const TlsContext> tls_;
  const base::nanoseconds timeout_;
};

// `resolver: { type: full|cache, dir: ... }`: a local JWT store, backed by those of other servers.
// Source: nats-server server/accounts.go (DirAccResolver, CacheDirAccResolver)
class DirResolver final : public AccountResolver {
 public:
  DirResolver(std::unique_ptr<DirJwtStore> jwt_store, ResolverSettings settings)
      : jwt_store_(std::move(jwt_store)), settings_(std::move(settings)) {}

  base::Result<std::string> load_cached(const std::string& account) override;
  base::Result<std::string> fetch(const std::string& account) override;
  base::Result<void> store(const std::string& account, const std::string& token) override;

  void reload() override { jwt_store_->reload(); }

  // Sets the function that requests a JWT from other servers. Until then, only local JWTs are
  // found.
  using FetchFunction = std::function<base::Result<std::string>(const std::string& account)>;
  void set_remote_fetch(FetchFunction fetch_remote);

  // Callback for when a JWT is changed or deleted. Runs on the thread that made the change.
  using ChangeCallback = std::function<void(const std::string& account)>;
  void set_change_listener(ChangeCallback on_change);

  // Stores a JWT received from another server or an operator.
  base::Result<void> save(const std::string& account, const std::string& token);

  DirJwtStore& jwt_store() { return *jwt_store_; }

  const ResolverSettings& settings() const { return settings_; }

 private:
  const std::unique_ptr<DirJwtStore> jwt_store_;
  const ResolverSettings settings_;
  std::mutex mutex_;
  FetchFunction remote_fetch_;  // this and the next one are guarded by mutex_
  ChangeCallback on_change_;
};

// Creates the configured resolver with its preloaded JWTs; null if none is configured. Returns an
// Error for a URL resolver with preloaded JWTs.
base::Result<std::shared_ptr<AccountResolver>> make_resolver(const TrustOptions& trust);

}  // namespace broker
