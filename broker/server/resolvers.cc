// SPDX-License-Identifier: Apache-2.0
#include "broker/server/resolvers.h"

namespace broker {

namespace {

// Default max number of JWTs in a cache resolver. Source: nats-server server/accounts.go
constexpr std::int64_t kCacheLimit = 1000;

base::Result<std::unique_ptr<DirJwtStore>> open_jwt_store(const ResolverSettings& settings) {
  const bool cache = settings.kind == ResolverSettings::Kind::cache;
  DirJwtStore::Settings store_settings;
  store_settings.directory = settings.directory;
  store_settings.limit = cache && settings.limit <= 0 ? kCacheLimit : settings.limit;
  store_settings.evict = cache;
  store_settings.ttl = settings.ttl;
  if (settings.allow_delete) store_settings.removal = DirJwtStore::Removal::rename;
  if (cache || (settings.allow_delete && settings.hard_delete)) {
    store_settings.removal = DirJwtStore::Removal::erase;
  }
  return DirJwtStore::open(std::move(store_settings), base::wall_now);
}

}  // namespace

base::Result<std::shared_ptr<AccountResolver>> make_resolver(const TrustOptions& trust) {
  std::shared_ptr<AccountResolver> resolver;
  if (!trust.resolver) return resolver;
  const ResolverSettings& settings = *trust.resolver;
  switch (settings.kind) {
    case ResolverSettings::Kind::memory:
      resolver = std::make_shared<MemoryResolver>();
      break;
    case ResolverSettings::Kind::url:
      resolver = std::make_shared<UrlResolver>(
          settings.url, TRY(TlsContext::load(trust.resolver_tls)), settings.timeout);
      break;
    case ResolverSettings::Kind::full:
    case ResolverSettings::Kind::cache:
      resolver = std::make_shared<DirResolver>(TRY(open_jwt_store(settings)), settings);
      break;
  }

  if (settings.kind == ResolverSettings::Kind::url && !trust.preload.empty()) {
    return base::Error(base::ErrorCode::invalid,
                       "resolver preloads only available for writeable resolver types "
                       "MEM/DIR/CACHE_DIR");
  }
  for (const auto& [account, token] : trust.preload)
    TRY(resolver->store(account, token));
  return resolver;
}

}  // namespace broker
