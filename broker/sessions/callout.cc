// SPDX-License-Identifier: Apache-2.0
#include "broker/sessions/callout.h"

#include "base/box.h"
#include "broker/accounts/jwt_authentication.h"
#include "broker/log/log.h"
#include "broker/protocol/headers.h"

#include <cctype>

namespace broker {

namespace {

constexpr char kKeyHeader[] = "Nats-Server-Xkey";
constexpr std::string_view kTokenPrefix = "eyJ";  // start of every JWT: Base64 of `{"`

// Returns a random token of eight letters. Source: nats-server server/events.go (newRespInbox)
std::string inbox_token() {
  constexpr std::size_t kLength = 8;
  return nats::base32(base::random_bytes(kLength)).substr(0, kLength);
}

std::int64_t to_seconds(base::WallTime time) {
  return std::chrono::floor<std::chrono::seconds>(time.time_since_epoch()).count();
}

// Returns the public key to encrypt the request for; empty: no encryption.
std::string service_key(const CalloutRequest& callout) {
  return callout.rules ? callout.rules->xkey : callout.account->claims()->claims.authorization.xkey;
}

}  // namespace

Admission admit_without_callout(const std::optional<Identity>& identity,
                                const Authenticator& authenticator,
                                AccountTable& accounts,
                                Account* own) {
  if (identity) return {identity};
  const auto& service = authenticator.rules().callout;
  return {std::nullopt,
          {service ? &accounts.add(service->account) : own,
           std::string(to_string(CloseReason::authentication_violation))}};
}

std::optional<AuthorizationRequest::Tls> describe(const TlsPeer* peer) {
  if (peer == nullptr) return std::nullopt;
  AuthorizationRequest::Tls tls{peer->version, peer->cipher};
  if (!peer->chain.empty()) tls.verified_chains.push_back(peer->chain);
  return tls;
}

std::optional<CalloutRequest> make_callout_request(const Credentials& credentials,
                                                   const std::optional<Identity>& identity,
                                                   const Authenticator& authenticator,
                                                   const ClientRules& rules) {
  CalloutRequest callout;
  if (identity && identity->proxy_required && credentials.proxy.empty()) return std::nullopt;
  if (authenticator.trusted() != nullptr) {
    if (!identity || !needs_auth_callout(*identity)) return std::nullopt;
    callout.account = identity->account;
    callout.trusted = authenticator.trusted();
  } else {
    const CalloutRules* service = authenticator.service_for(credentials, identity);
    if (service == nullptr) return std::nullopt;
    callout.rules = *service;
  }

  const nats::ServerInfo& self = rules.info;
  AuthorizationRequest& request = callout.request;
  request.server = {self.server_name, self.host, {}, self.version, self.cluster, rules.tags};
  request.client.host = credentials.address;
  if (!credentials.signature.empty()) request.client.nonce = credentials.nonce;
  request.client.user = identity && !identity->user.empty() ? identity->user
                        : !credentials.nkey.empty()         ? credentials.nkey
                        : !credentials.user.empty()         ? credentials.user
                                                            : credentials.token;
  if (identity && identity->grant != nullptr) {
    request.client.tags = identity->grant->tags;
    request.client.name_tag = identity->grant->name;
  }

  request.connect = {credentials.jwt,
                     credentials.nkey,
                     credentials.signature,
                     credentials.token,
                     credentials.user,
                     credentials.password};
  callout.timeout = rules.limits.auth_timeout;
  return callout;
}

struct Callout::Pending {
  OpenCallout callout = {};
  std::string service_key = {};  // empty: not encrypted
  base::nanoseconds timeout{0};
  Done done = {};
  std::optional<Timer> timer = {};
};

Callout::Callout(InternalClient& client,
                 AccountTable& accounts,
                 nats::NkeyPair server,
                 nats::NkeyPair curve)
    : client_(client),
      accounts_(accounts),
      server_(std::move(server)),
      curve_(std::move(curve)),
      inbox_prefix_("$SYS._INBOX." + inbox_token() + ".") {}

void Callout::authenticate(CalloutRequest callout_request, Done done) {
  if (callout_request.rules)
    callout_request.account = &accounts_.add(callout_request.rules->account);
  const auto send_request =
      [this, callout_request = std::move(callout_request), done = std::move(done)] {
        AuthorizationRequest request = callout_request.request;
        request.user_nkey = nats::make_nkey(nats::NkeyKind::user).public_key;
        request.server.id = server_.public_key;
        const std::string key = service_key(callout_request);
        if (!key.empty()) request.server.xkey = curve_.public_key;

        const base::WallTime now = base::wall_now();
        const std::string& audience =
            callout_request.rules ? callout_request.rules->issuer : callout_request.account->name();
        InternalMessage message{kCalloutSubject, inbox_prefix_ + inbox_token()};
        message.body = encode(request,
                              audience,
                              server_.seed,
                              to_seconds(now),
                              to_seconds(now + callout_request.timeout));

        if (!key.empty()) {
          const auto encrypted = nats::nkey_seal(curve_.seed, key, message.body);
          if (!encrypted) {
            const std::string reason = "Error encrypting auth request claim on account \"" +
                                       callout_request.account->name() +
                                       "\": " + encrypted.error().what;
            done({std::nullopt, {callout_request.account, reason}});
            return log::warn("{}", reason);
          }
          MessageBody body = with_header(*encrypted, 0, kKeyHeader, curve_.public_key);
          message.body = std::move(body.bytes);
          message.header_bytes = body.header_bytes;
        }

        const auto pending = std::make_shared<Pending>();
        pending->callout = {callout_request.account,
                            request.user_nkey,
                            server_.public_key,
                            request.client.user,
                            callout_request.rules,
                            callout_request.trusted};
        pending->service_key = key;
        pending->timeout = callout_request.timeout;
        pending->done = done;
        send(pending, std::move(message));
      };

  client_.worker().all().background().submit(send_request);
}

void Callout::send(const std::shared_ptr<Pending>& pending, InternalMessage message) {
  client_.worker().post([this, pending, message = std::move(message)](Worker& worker) {
    Account& account = *pending->callout.account;
    if (subscribed_accounts_.insert(&account).second) subscribe(account);
    pending_[message.reply] = pending;
    pending->timer.emplace(worker.loop());
    pending->timer->start(pending->timeout, [this, reply = message.reply] {
      const auto expired = pending_.extract(reply).mapped();
      expired->timer.reset();
      log::debug("Authorization callout response not received in time on account \"{}\"",
                 expired->callout.account->name());
      expired->done({std::nullopt, {expired->callout.account}});
    });
    client_.publish(account, message);
  });
}

void Callout::subscribe(Account& account) {
  client_.subscribe(
      account, inbox_prefix_ + "*", Reach::everywhere, [this](const Received& message) {
        on_response(message);
      });
}

void Callout::on_response(const Received& message) {
  auto found = pending_.extract(std::string(message.subject));
  if (found.empty()) return;  // too late, or a duplicate
  const auto pending = std::move(found.mapped());
  pending->timer.reset();
  // In operator mode, verifying the response may have to fetch accounts.
  Workers& workers = client_.worker().all();
  BackgroundThread& thread =
      pending->callout.trusted ? workers.fetch_thread() : workers.background();
  thread.submit(
      [this, pending, response = std::string(message.payload)] { finish(*pending, response); });
}

void Callout::finish(const Pending& pending, std::string response) {
  const std::string& account = pending.callout.account->name();
  const auto fail = [&](std::string reason) {
    reason.front() = static_cast<char>(std::toupper(static_cast<unsigned char>(reason.front())));
    pending.done({std::nullopt, {pending.callout.account, reason}});
    log::warn("{}", reason);
  };

  if (response.empty()) {
    return fail("Auth callout violation: \"no reason supplied\" on account \"" + account + "\"");
  }
  const bool encrypted = !pending.service_key.empty() && !response.starts_with(kTokenPrefix);
  if (encrypted) {
    auto opened = nats::nkey_open(curve_.seed, pending.service_key, response);
    if (!opened) {
      return fail("Error decrypting auth callout response on account \"" + account +
                  "\": " + opened.error().what);
    }
    response = *std::move(opened);
  }

  const auto identity =
      verify_callout_response(pending.callout, response, encrypted, accounts_, base::wall_now());
  if (!identity) return fail(identity.error().what);
  pending.done({*identity});
}

}  // namespace broker
