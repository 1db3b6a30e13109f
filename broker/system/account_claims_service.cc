// SPDX-License-Identifier: Apache-2.0
#include "broker/system/account_claims_service.h"

#include "base/text.h"
#include "broker/log/log.h"
#include "broker/system/claims_responses.h"
#include "broker/system/other_servers.h"
#include "nats/nkey.h"

#include <algorithm>

namespace broker {

namespace {

using base::Error;
using base::ErrorCode;
using base::Json;

constexpr std::size_t kClaimsInboxLength = 8;
constexpr std::size_t kInboxTokenLength = 12;
constexpr base::nanoseconds kSyncInterval = std::chrono::minutes(1);
constexpr base::nanoseconds kCleanupInterval = std::chrono::minutes(1);
constexpr base::nanoseconds kSystemInterval = std::chrono::seconds(1);

DirResolver& resolver_in(const OperatorAccounts& trusted) {
  return *AccountClaimsService::dir_resolver_of(&trusted);
}

// Response texts, which differ between the full resolver and the cache resolver.
struct ResponseTexts {
  const char* done;
  const char* failed;
  const char* invalid;
};

constexpr ResponseTexts kFull = {
    "jwt updated", "jwt update resulted in error", "jwt validation failed"};
constexpr ResponseTexts kCache = {"jwt updated cache",
                                  "jwt update cache resulted in error",
                                  "jwt update cache validation failed"};

// Returns the reason to reject the request; empty if it is valid.
std::string rejection_reason(const Claims& claims,
                             const OperatorClaims& trusted,
                             const std::string& system_account) {
  if (claims.subject != claims.issuer) return "not self signed";
  const auto keys = trusted.trusted_keys();
  if (!std::ranges::contains(keys, claims.issuer)) return "not trusted";
  const base::Json& accounts = claims.body["nats"]["accounts"];
  if (!accounts.is_array()) return "malformed request";
  for (const base::Json& account : accounts.items()) {
    if (!nats::is_nkey(account.text(), nats::NkeyKind::account)) return "malformed request";
    if (account.text() == system_account) return "not allowed to delete system account";
  }
  return {};
}

}  // namespace

Reply update_claims(const ServiceContext& context, const ServiceRequest& request) {
  const std::string key = claimed_account(request.subject);
  const std::string update_error = "jwt update resulted in error";
  if (request.payload.empty()) {
    return claims_rejected(context, key, "jwt update error", "request body is empty");
  }
  const auto claims = decode_account(request.payload);
  if (!claims) return claims_rejected(context, key, update_error, claims.error().what);
  if (claims->claims.subject != key) {
    return claims_rejected(context, key, update_error, "subject does not match jwt content");
  }

  Account* account = context.server.accounts().find(key);
  const auto trusted = context.server.trusted();
  if (account == nullptr || trusted == nullptr)
    return claims_accepted(context, key, "jwt update skipped");
  if (const auto updated = trusted->update(*account, request.payload); !updated) {
    return claims_rejected(context, key, update_error, updated.error().what);
  }
  return claims_accepted(context, key, "jwt updated");
}

DirResolver* AccountClaimsService::dir_resolver_of(const OperatorAccounts* trusted) {
  return trusted == nullptr ? nullptr : dynamic_cast<DirResolver*>(trusted->resolver());
}

AccountClaimsService::AccountClaimsService(const ServiceContext& context,
                                           std::shared_ptr<OperatorAccounts> trusted)
    : context_(context),
      trusted_(std::move(trusted)),
      resolver_(resolver_in(*trusted_)),
      prefix_("$SYS._INBOX." + random_token(kClaimsInboxLength) + "."),
      sync_timer_(context.server.control()),
      cleanup_timer_(context.server.control()),
      system_account_timer_(context.server.control()) {
  context_.server.internal().subscribe(context_.server.accounts().system(),
                                       prefix_ + "*",
                                       Reach::everywhere,
                                       [this](const Received& message) { on_response(message); });
  resolver_.set_remote_fetch([this](const std::string& account) { return request_jwt(account); });
  resolver_.set_change_listener([this](const std::string& account) { on_jwt_changed(account); });
}

AccountClaimsService::~AccountClaimsService() {
  resolver_.set_remote_fetch({});
  resolver_.set_change_listener({});
}

void AccountClaimsService::start() {
  log::info("Managing {} jwt in exclusive directory {}",
            is_full() ? "all" : "some",
            resolver_.jwt_store().directory().string());
  tick();
  cleanup_timer_.start(kCleanupInterval, [this] { schedule_cleanup(); });
  find_system_account();
}

void AccountClaimsService::stop() {
  sync_timer_.stop();
  cleanup_timer_.stop();
  system_account_timer_.stop();
  const std::lock_guard lock(mutex_);
  stopped_ = true;
  response_received_.notify_all();
}

// Publishes the digest of the directory. Servers with a different one respond with their JWTs.
void AccountClaimsService::tick() {
  if (!is_full()) return;
  const auto& settings = resolver_.settings();
  const auto interval = settings.interval.count() > 0 ? settings.interval : kSyncInterval;
  sync_timer_.start(interval, [this] {
    publish("$SYS.REQ.CLAIMS.PACK", prefix_ + "pack", resolver_.jwt_store().digest());
    tick();
  });
}

void AccountClaimsService::schedule_cleanup() {
  resolver_.jwt_store().remove_expired();
  cleanup_timer_.start(kCleanupInterval, [this] { schedule_cleanup(); });
}

// Starts polling other servers for the system account's JWT if it is missing from the directory.
void AccountClaimsService::find_system_account() {
  Account& system = context_.server.accounts().system();
  const auto known = system.claims();
  if (known == nullptr || !known->token.empty()) return;
  log::info("Using bootstrapping system account");
  poll_system_account();
}

void AccountClaimsService::poll_system_account() {
  system_account_timer_.start(kSystemInterval, [this] {
    poll_system_account();
    context_.server.workers().fetch_thread().submit([this] {
      Account& account = context_.server.accounts().system();
      const auto token = resolver_.fetch(account.name());
      if (!token || !trusted_->update(account, *token)) return;
      context_.server.control().post([this] {
        if (!system_account_timer_.is_running()) return;
        system_account_timer_.stop();
        log::info("System account fetched and updated");
      });
    });
  });
}

void AccountClaimsService::publish(std::string subject, std::string reply, std::string body) {
  context_.server.internal().publish(context_.server.accounts().system(),
                                     {std::move(subject), std::move(reply), std::move(body)});
}

// Waits until a server returns the JWT or all known servers, in any cluster, respond without it.
// Also waits if no server is known, since other services may respond. Source: nats-server
// server/accounts.go (fetch)
base::Result<std::string> AccountClaimsService::request_jwt(const std::string& account) {
  const std::string inbox = prefix_ + random_token(kInboxTokenLength);
  std::unique_lock lock(mutex_);
  PendingLookup& lookup = pending_lookups_[inbox];
  lookup.missing = context_.others.size();
  publish("$SYS.REQ.ACCOUNT." + account + ".CLAIMS.LOOKUP", inbox, "");

  response_received_.wait_for(
      lock, resolver_.settings().timeout, [&] { return lookup.ended || stopped_; });
  const PendingLookup end = std::move(lookup);
  pending_lookups_.erase(inbox);

  if (stopped_) return Error(ErrorCode::canceled, "fetching jwt failed due to shutdown");
  if (end.answered) return end.token;
  if (!end.ended) return Error(ErrorCode::io, "fetching jwt timed out");
  return Error(ErrorCode::not_found, "account jwt not found");
}

void AccountClaimsService::on_response(const Received& message) {
  if (message.subject == prefix_ + "pack") {
    context_.server.workers().fetch_thread().submit(
        [this, packed = std::string(message.payload)] { merge(packed); });
    return;
  }
  const std::lock_guard lock(mutex_);
  const auto found = pending_lookups_.find(std::string(message.subject));
  if (found == pending_lookups_.end() || found->second.ended) return;
  PendingLookup& lookup = found->second;
  if (lookup.missing > 0) --lookup.missing;
  lookup.answered = !message.payload.empty();
  lookup.token = message.payload;
  lookup.ended = lookup.answered || lookup.missing == 0;
  if (lookup.ended) response_received_.notify_all();
}

// Applies a changed JWT to an account in use, which updates its clients.
void AccountClaimsService::on_jwt_changed(const std::string& key) {
  Account* account = context_.server.accounts().find(key);
  if (account == nullptr || account->claims() == nullptr) return;
  const auto token = resolver_.jwt_store().load(key);
  if (!token) {
    return log::error("DirResolver - Update got error on load: {}", token.error().what);
  }
  if (const auto updated = trusted_->update(*account, *token); !updated) {
    log::error(
        "DirResolver - Update for account \"{}\" resulted in error {}", key, updated.error().what);
  }
}

Reply AccountClaimsService::update(const ServiceRequest& request) {
  const std::string key = claimed_account(request.subject);
  const ResponseTexts& texts = is_full() ? kFull : kCache;
  const auto claims = decode_account(request.payload);
  if (!claims) {
    return claims_rejected(context_, is_full() ? "n/a" : key, texts.failed, claims.error().what);
  }
  if (claims->claims.subject != key) {
    return claims_rejected(context_, key, texts.failed, "subject does not match jwt content");
  }
  return store_claims(*claims, request.payload);
}

Reply AccountClaimsService::update_any(const ServiceRequest& request) {
  const auto claims = decode_account(request.payload);
  if (!claims) {
    return claims_rejected(
        context_, "n/a", (is_full() ? kFull : kCache).failed, claims.error().what);
  }
  return store_claims(*claims, request.payload);
}

Reply AccountClaimsService::store_claims(const AccountClaims& claims, const std::string& token) {
  const std::string& key = claims.claims.subject;
  const ResponseTexts& texts = is_full() ? kFull : kCache;
  const auto options = context_.server.options();
  const auto& operators = options->trust.operators;
  if (!operators.empty() && operators.front().claims.strict &&
      claims.claims.issuer == operators.front().claims.claims.subject) {
    return claims_rejected(
        context_, key, texts.failed, "operator requires issuer to be a signing key");
  }
  if (!is_full()) {
    const Account* account = context_.server.accounts().find(key);
    if (account == nullptr) return claims_accepted(context_, key, "jwt update cache skipped");
  }
  if (const Issues issues = check(claims, trusted_->now_seconds()); issues.block(false)) {
    return claims_rejected(
        context_, key, texts.invalid, "validation errors: " + issues.errors_text());
  }

  if (const auto saved = resolver_.save(key, token); !saved) {
    return claims_rejected(context_, key, texts.failed, saved.error().what);
  }
  return claims_accepted(context_, key, texts.done);
}

Reply AccountClaimsService::list(const ServiceRequest&) {
  std::vector<std::string> accounts;
  for (const auto& [account, token] : resolver_.jwt_store().all())
    accounts.push_back(account);
  return Json::object({{"data", accounts}, {"server", context_.stamp.next()}});
}

Reply AccountClaimsService::look_up(const ServiceRequest& request) {
  if (request.reply.empty()) return std::nullopt;
  const auto token = resolver_.jwt_store().load(claimed_account(request.subject));
  // An empty response means that the JWT is not found.
  if (token) {
    publish(request.reply, "", *token);
  } else if (token.error().code == ErrorCode::not_found) {
    publish(request.reply, "", "");
  } else {
    log::error("DirResolver - Error looking up account \"{}\": {}",
               claimed_account(request.subject),
               token.error().what);
  }
  return std::nullopt;
}

// Sends one message per JWT, unless the requester's digest matches. An empty message ends the
// response.
Reply AccountClaimsService::pack(const ServiceRequest& request) {
  if (request.reply.empty()) return std::nullopt;
  if (request.payload != resolver_.jwt_store().digest()) {
    for (const auto& [account, token] : resolver_.jwt_store().all())
      publish(request.reply, "", account + "|" + token);
  }
  publish(request.reply, "", "");
  return std::nullopt;
}

void AccountClaimsService::merge(const std::string& packed) {
  for (const std::string& line : base::split(packed, '\n')) {
    if (line.empty()) continue;
    const auto parts = base::split(line, '|');
    const bool is_valid = parts.size() == 2 && nats::is_nkey(parts[0], nats::NkeyKind::account);
    const auto stored = is_valid
                            ? resolver_.store(parts[0], parts[1])
                            : Error(ErrorCode::invalid, "line in package is no account and JWT");
    if (!stored) {
      return log::error("DirResolver - Merging resulted in error: {}", stored.error().what);
    }
  }
}

// ---- $SYS.REQ.CLAIMS.DELETE: removes accounts from the directory on behalf of an operator

Reply AccountClaimsService::remove(const ServiceRequest& request) {
  const auto claims = decode_token(request.payload);
  const auto options = context_.server.options();
  std::string reason;
  if (!claims) {
    reason = claims.error().what;
  } else if (resolver_.jwt_store().removal() == DirJwtStore::Removal::refused) {
    reason = "delete must be enabled in server config";
  } else if (options->trust.operators.empty()) {
    reason = "not trusted";
  } else {
    reason = rejection_reason(*claims,
                              options->trust.operators.front().claims,
                              context_.server.accounts().system().name());
  }
  if (!reason.empty()) {
    return claims_rejected(
        context_,
        "",
        "delete accounts request by " + (claims ? claims->subject : std::string()) + " failed",
        reason);
  }

  std::vector<std::string> errors;
  const auto accounts = claims->body["nats"]["accounts"].texts();
  for (const std::string& key : accounts) {
    const auto removed = resolver_.jwt_store().remove(key);
    if (!removed) errors.push_back(removed.error().what);
    Account* account = context_.server.accounts().find(key);
    if (removed && *removed && account != nullptr) trusted_->retire(*account);
  }

  const std::string done =
      "deleted " + std::to_string(accounts.size() - errors.size()) + " accounts";
  if (errors.empty()) return claims_accepted(context_, "", done);
  return claims_rejected(context_,
                         "",
                         done + ", failed for " + std::to_string(errors.size()),
                         base::join(errors, "\n"));
}

}  // namespace broker
