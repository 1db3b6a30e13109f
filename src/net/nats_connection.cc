// SPDX-License-Identifier: Apache-2.0
#include "net/nats_connection.h"

#include "base/base64.h"
#include "base/box.h"
#include "base/injected.h"
#include "base/lease_check.h"
#include "base/log.h"
#include "base/printable.h"
#include "base/text.h"
#include "base/wait.h"
#include "nats/nkey.h"
#include "nats/protocol.h"
#include "nats/url.h"
#include "net/certificate.h"
#include "net/certificate_authority.h"
#include "net/changing_requests.h"
#include "net/credential_files.h"
#include "net/dialer.h"
#include "net/login_backoff.h"
#include "net/nats_connection_error.h"
#include "net/nats_connection_loop.h"
#include "net/network.h"
#include "net/secret.h"
#include "net/server_name.h"
#include "plan/nats_context.h"
#include "plan/tls_settings.h"
#include "plan/values.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <condition_variable>
#include <cstdlib>
#include <cstring>
#include <map>
#include <mutex>
#include <utility>

#include <fmt/core.h>
#include <nats/nats.h>
#include <sys/socket.h>

namespace net {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

constexpr std::size_t kMaxServerErrorBytes = 256;  // libnats keeps no more

std::int64_t to_millis(base::nanoseconds duration) {
  return std::max<std::int64_t>(1, std::chrono::ceil<base::milliseconds>(duration).count());
}

Error libnats_error(natsStatus status, const std::string& operation) {
  auto code = ErrorCode::io;
  if (status == NATS_TIMEOUT) code = ErrorCode::timeout;
  if (status == NATS_NO_RESPONDERS) code = ErrorCode::not_found;
  if (status == NATS_CONNECTION_AUTH_FAILED) code = ErrorCode::refused;
  return {code, fmt::format("{}: {}", operation, natsStatus_GetText(status))};
}

// Returns the URL for display, without a password.
std::string redacted(const std::string& url) {
  const auto parsed = nats::Url::parse(url);
  return parsed ? parsed->redacted() : url.substr(url.rfind('@') + 1);
}

std::string redacted(const std::vector<std::string>& urls) {
  std::vector<std::string> texts;
  for (const auto& url : urls)
    texts.push_back(redacted(url));
  return base::join(texts, ", ");
}

std::vector<plan::Address> addresses_in(const std::vector<std::string>& urls) {
  std::vector<plan::Address> addresses;
  for (const auto& text : urls) {
    if (const auto url = nats::Url::parse(text))
      addresses.push_back({url->host, url->port == 0 ? nats::kDefaultClientPort : url->port});
  }
  return addresses;
}

std::string random_token() {
  constexpr std::size_t kRandomBytes = 15;
  return base::to_base64url(base::random_bytes(kRandomBytes));
}

// The last dial error in this thread, other than "connection refused". libnats discards the cause.
thread_local std::string dial_failure;

using Options = std::unique_ptr<natsOptions, decltype(&natsOptions_Destroy)>;

Result<void> check(natsStatus status, const std::string& operation) {
  if (status != NATS_OK) return libnats_error(status, operation);
  return {};
}

natsStatus sign_nonce(
    char**, unsigned char** signature, int* length, const char* nonce, void* seed) {
  return nats_Sign(static_cast<const std::string*>(seed)->c_str(), nonce, signature, length);
}

// Hands a credentials file's part to libnats, which frees it. The file is read for each connection
// attempt, because its JWT may have been renewed.
natsStatus supply_jwt(char** jwt, char** error, void* file) {
  const auto creds = read_creds(*static_cast<const std::string*>(file));
  *(creds ? jwt : error) = ::strdup((creds ? creds->jwt : creds.error().what).c_str());
  return creds ? NATS_OK : NATS_ERR;
}

natsStatus sign_with_creds(
    char** error, unsigned char** signature, int* length, const char* nonce, void* file) {
  auto creds = read_creds(*static_cast<const std::string*>(file));
  if (creds) return sign_nonce(error, signature, length, nonce, &creds->seed);
  *error = ::strdup(creds.error().what.c_str());
  return NATS_ERR;
}

// Sets the credentials. `seed` stores the nkey seed or the path of the credentials file, which signs
// the nonce of each connection attempt; it must outlive the connection.
Result<void> log_in(natsOptions* options,
                    const plan::Auth& auth,
                    const GeneratedCredentials& generated,
                    std::string& seed) {
  if (!auth.user.empty()) {
    const auto password =
        auth.password.empty() ? generated.password : TRY(read_secret(auth.password));
    TRY(check(natsOptions_SetUserInfo(options, auth.user.c_str(), password.c_str()), "user"));
  }
  if (!auth.token.empty()) {
    const auto token = TRY(read_secret(auth.token));
    TRY(check(natsOptions_SetToken(options, token.c_str()), "token"));
  }
  if (!auth.creds.empty()) {
    seed = plan::creds_files(auth).front();
    TRY(read_creds(seed));
    TRY(check(
        natsOptions_SetUserCredentialsCallbacks(options, supply_jwt, &seed, sign_with_creds, &seed),
        "creds"));
  }
  if (!auth.nkey.empty()) {
    seed = TRY(read_seed(auth.nkey));
    const auto key = TRY(nats::public_nkey(seed));
    TRY(check(natsOptions_SetNKey(options, key.c_str(), sign_nonce, &seed), "nkey"));
  }
  return {};
}

// libnats ignores a URL's scheme, and would connect without TLS whatever it says. As in nats.go, one
// tls:// URL requires TLS for all servers.
Result<plan::Auth> complete_auth(const ConnectSettings& settings) {
  auto auth = TRY(plan::with_context(settings.auth));
  for (const auto& url : settings.servers) {
    if (plan::is_tls_url(url)) {
      auth.tls_required = true;
    } else if (url.contains("://") && !plan::with_lowercase_scheme(url).starts_with("nats://")) {
      return Error(ErrorCode::invalid, "unsupported scheme; use nats:// or tls://")
          .in(redacted(url));
    }
  }
  return auth;
}

// The first INFO is not encrypted, so anyone on the path can add a server to those that it advertises.
// The system's CAs would vouch for any such server under its own name.
bool trusts_advertised_servers(const plan::Auth& auth, Handshake handshake) {
  return !plan::requires_tls(auth) || handshake == Handshake::first || !auth.ca.empty() ||
         !auth.tls_name.empty();
}

Result<void> set_up_tls(natsOptions* options, const plan::Auth& auth, const std::string& ca_pem) {
  TRY(check_tls_files(auth));
  if (plan::requires_tls(auth) || !ca_pem.empty())
    TRY(check(natsOptions_SetSecure(options, true), "TLS"));
  if (!auth.ca.empty()) {  // first, because it replaces all other CAs
    TRY(check(natsOptions_LoadCATrustedCertificates(options, auth.ca.c_str()), auth.ca.string()));
  }
  if (!ca_pem.empty()) {
    TRY(check(natsOptions_SetCATrustedCertificates(options, ca_pem.c_str()), "TLS"));
    TRY(check(natsOptions_SetExpectedHostname(options, CertificateAuthority::kHost), "TLS"));
  }
  if (!auth.tls_name.empty())
    TRY(check(natsOptions_SetExpectedHostname(options, auth.tls_name.c_str()), "TLS"));
  if (!auth.cert.empty() &&
      natsOptions_LoadCertificatesChain(options, auth.cert.c_str(), auth.key.c_str()) != NATS_OK) {
    return Error(ErrorCode::invalid,
                 fmt::format("{}: not the private key of {}, or damaged or encrypted",
                             auth.key.string(),
                             auth.cert.string()));
  }
  return {};
}

// Returns whether a failed attempt may be due to the wrong order of INFO and the TLS handshake.
bool may_need_other_handshake(natsStatus status, Handshake tried, std::size_t server_count) {
  // With several servers, libnats reports only the error of the last one, which may be down.
  if (status == NATS_NO_SERVER) return server_count > 1;
  if (status == NATS_SSL_ERROR) return tried == Handshake::first && !has_rejected_certificate();
  // A TLS-first server sends no INFO. It waits for the handshake and eventually disconnects.
  return status == NATS_TIMEOUT || status == NATS_CONNECTION_CLOSED || status == NATS_IO_ERROR;
}

}  // namespace

// Called by libnats for each connection; see cmake/patches. `*tls_name` is allocated with malloc(),
// or is null to verify against `host`.
// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" natsStatus nats_Dial(
    const char* host, int port, std::int64_t timeout_ms, int* socket, char** tls_name) {
  const std::string_view written = host;  // an IPv6 address keeps its brackets
  const plan::Address address{
      std::string(written.starts_with('[') ? written.substr(1, written.size() - 2) : written),
      port};
  auto dialed = dial(address, base::milliseconds(timeout_ms));
  if (!dialed) {
    if (dialed.error().code != ErrorCode::refused) dial_failure = dialed.error().what;
    return NATS_NO_SERVER;
  }
  // Reset on close, as libnats does for its own sockets, so that no port is left in TIME_WAIT.
  const linger reset{.l_onoff = 1, .l_linger = 0};
  ::setsockopt(**dialed, SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
  *socket = dialed->release();
  if (const auto name = server_name(address); name != host)
    std::free(std::exchange(*tls_name, ::strdup(name.c_str())));
  return NATS_OK;
}

class LibnatsConnection final : public NatsConnection {
 public:
  struct State;

  explicit LibnatsConnection(std::unique_ptr<State> state);
  ~LibnatsConnection() override;

  base::Result<void> publish(const std::string& subject,
                             std::string_view data,
                             const std::string& reply,
                             const Headers& headers) override;
  base::Result<void> flush(base::nanoseconds timeout) override;
  base::Result<void> subscribe(const std::string& subject,
                               const std::string& queue,
                               std::function<void(const Message&)> handler) override;
  base::Result<std::vector<Message>> request_many(const std::string& subject,
                                                  std::string_view data,
                                                  std::size_t max_responses,
                                                  base::nanoseconds timeout) override;
  base::Result<std::vector<Message>> request_each(const std::string& subject,
                                                  const std::vector<std::string>& payloads,
                                                  base::nanoseconds timeout) override;
  std::string new_inbox() const override;
  std::string server() const override;
  std::string server_id() const override;
  void drain(base::nanoseconds timeout) override;
  void close() override;

 private:
  Result<void> open_inbox();
  // Returns the reply subject to pass to await_responses().
  base::Result<std::string> send_request(const std::string& subject, std::string_view data);
  base::Result<std::vector<Message>> await_responses(const std::string& reply,
                                                     std::size_t max_responses,
                                                     base::nanoseconds timeout);

  std::unique_ptr<State> state_;
};

struct LibnatsConnection::State {
  struct Handler {
    State& state;
    std::function<void(const Message&)> call;
    natsSubscription* subscription = nullptr;
  };

  struct PendingRequest {
    std::string subject = {};
    std::vector<Message> responses = {};
    bool has_no_responders = false;
    std::string violation = {};  // the server's message, if it has denied the request
  };

  natsConnection* connection = nullptr;
  ConnectionEvents events;
  std::string seed;          // nkey seed
  std::string inbox_prefix;  // empty for the default
  bool shares_threads = false;

  std::mutex mutex;
  std::condition_variable_any changed;
  bool closed = false;           // protected by mutex
  int active_subscriptions = 0;  // subscriptions that may still invoke handlers; protected by mutex
  std::vector<std::unique_ptr<Handler>> handlers;  // protected by mutex

  // All requests share one subscription that lives as long as the connection, so that a late
  // response never meets a subscription that is being destroyed.
  std::mutex inbox_mutex;
  std::string inbox;  // "_INBOX.x" once subscribed; protected by inbox_mutex
  std::map<std::string, PendingRequest> pending_requests;  // by reply subject; protected by mutex
  std::string inbox_violation;  // why the inbox gets no responses; protected by mutex

  ~State() {
    if (!connection) return;
    natsConnection_Close(connection);
    {
      // Wait for running callbacks of libnats's threads before any member is destroyed.
      std::unique_lock lock(mutex);
      changed.wait_for(
          lock, std::chrono::seconds(10), [&] { return closed && active_subscriptions == 0; });
    }
    for (auto& handler : handlers)
      natsSubscription_Destroy(handler->subscription);
    if (shares_threads) wait_for_shared_loop();
    natsConnection_Destroy(connection);
  }

  static void on_message(natsConnection*, natsSubscription*, natsMsg* message, void* closure) {
    const char* reply = natsMsg_GetReply(message);
    static_cast<Handler*>(closure)->call(
        {natsMsg_GetSubject(message),
         reply ? reply : "",
         {natsMsg_GetData(message), static_cast<std::size_t>(natsMsg_GetDataLength(message))},
         natsMsg_IsNoResponders(message)});
    natsMsg_Destroy(message);
  }

  // Drops responses to requests that are no longer pending.
  void on_response(const Message& message) {
    const std::lock_guard lock(mutex);
    const auto pending = pending_requests.find(message.subject);
    if (pending == pending_requests.end()) return;
    if (message.no_responders) {
      pending->second.has_no_responders = true;
    } else {
      pending->second.responses.push_back(message);
    }
    changed.notify_all();
  }

  // Registers a request and returns its reply subject.
  std::string add_pending_request(const std::string& subject) {
    const std::lock_guard lock(mutex);
    auto reply = fmt::format("{}.{}", inbox, random_token());
    pending_requests[reply] = {.subject = subject, .violation = inbox_violation};
    return reply;
  }

  void remove_pending_request(const std::string& reply) {
    const std::lock_guard lock(mutex);
    pending_requests.erase(reply);
  }

  // The server reports a denial by the subject, and keeps the connection. Without this callback, libnats
  // prints errors to stderr. Source: nats-server server/client.go, pubPermissionViolation
  static void on_error(natsConnection* connection,
                       natsSubscription*,
                       natsStatus status,
                       void* closure) {
    std::array<char, kMaxServerErrorBytes> buffer{};
    natsConnection_ReadLastError(connection, buffer.data(), buffer.size());
    const auto text = base::printable_line(buffer.data());
    base::log::info("nats: {}: {}", natsStatus_GetText(status), text);
    if (status != NATS_NOT_PERMITTED) return;

    auto& state = *static_cast<State*>(closure);
    const auto names = [&](const std::string& part) { return text.contains(part); };
    const std::scoped_lock lock(state.inbox_mutex, state.mutex);
    if (names(fmt::format("Subscription to \"{}.*\"", state.inbox))) state.inbox_violation = text;
    for (auto& [reply, pending] : state.pending_requests) {
      if (names(fmt::format("Publish to \"{}\"", pending.subject))) pending.violation = text;
      if (pending.violation.empty()) pending.violation = state.inbox_violation;
    }
  }

  static void on_complete(void* closure) {
    auto& state = static_cast<Handler*>(closure)->state;
    const std::lock_guard lock(state.mutex);
    --state.active_subscriptions;
    state.changed.notify_all();
  }

  static void on_closed(natsConnection*, void* closure) {
    auto& state = *static_cast<State*>(closure);
    state.events.closed();
    const std::lock_guard lock(state.mutex);
    state.closed = true;
    state.changed.notify_all();
  }

  static void on_lame_duck(natsConnection*, void* closure) {
    static_cast<State*>(closure)->events.lame_duck();
  }

  static void on_disconnected(natsConnection*, void* closure) {
    static_cast<State*>(closure)->events.disconnected();
  }

  static void on_reconnected(natsConnection*, void* closure) {
    auto& state = *static_cast<State*>(closure);
    std::unique_lock lock(state.mutex);
    state.inbox_violation.clear();  // this server may have other permissions
    lock.unlock();
    state.events.reconnected();
  }

  Result<void> set_up(natsOptions* options, const ConnectSettings& settings, Handshake handshake) {
    const auto auth = TRY(complete_auth(settings));
    std::vector<const char*> servers;
    for (const auto& url : settings.servers)
      servers.push_back(url.c_str());
    TRY(check(natsOptions_SetServers(options, servers.data(), static_cast<int>(servers.size())),
              redacted(settings.servers)));

    natsOptions_SetName(options, settings.name.c_str());
    natsOptions_SetTimeout(options, to_millis(settings.timeout));
    // Otherwise a frozen server blocks a publisher for good, and with it every user of the connection.
    natsOptions_SetWriteDeadline(options, to_millis(settings.write_timeout));
    natsOptions_SetErrorHandler(options, on_error, this);
    natsOptions_SetClosedCB(options, on_closed, this);
    natsOptions_SetLameDuckModeCB(options, on_lame_duck, this);
    natsOptions_SetDisconnectedCB(options, on_disconnected, this);
    natsOptions_SetReconnectedCB(options, on_reconnected, this);
    natsOptions_SetSendAsap(options, settings.is_unbuffered);
    shares_threads = settings.shares_threads;
    if (shares_threads && !join_shared_loop(options))
      return Error(ErrorCode::io, "libnats cannot share its threads");

    const bool reconnects = settings.reconnect != ConnectSettings::Reconnect::none;
    natsOptions_SetAllowReconnect(options, reconnects);
    natsOptions_SetIgnoreDiscoveredServers(
        options,
        !reconnects || !trusts_advertised_servers(auth, handshake) ||
            tunnel_status(addresses_in(settings.servers)).is_used);
    if (settings.reconnect == ConnectSettings::Reconnect::forever) {
      natsOptions_SetMaxReconnect(options, -1);
    }
    TRY(log_in(options, auth, settings.generated, seed));
    TRY(set_up_tls(options, auth, settings.generated.ca_pem));
    if (handshake == Handshake::first) TRY(check(natsOptions_TLSHandshakeFirst(options), "TLS"));
    return {};
  }

  // Makes one attempt at each server. Fails only if the settings are invalid.
  Result<natsStatus> attempt(const ConnectSettings& settings, Handshake handshake) {
    dial_failure.clear();
    natsOptions* created = nullptr;
    TRY(check(natsOptions_Create(&created), "connection options"));
    const Options options(created, natsOptions_Destroy);
    TRY(set_up(options.get(), settings, handshake));
    return natsConnection_Connect(&connection, options.get());
  }

  // Calls attempt(). After a TLS hostname mismatch, retries if the servers' names can be learned
  // through a tunnel. Fails if the mismatch remains.
  Result<natsStatus> connect(const ConnectSettings& settings, Handshake handshake) {
    auto status = TRY(attempt(settings, handshake));
    const auto has_wrong_name = [&] { return status == NATS_SSL_ERROR && has_rejected_name(); };
    const auto addresses = addresses_in(settings.servers);
    if (!has_wrong_name() || addresses.empty()) return status;
    const auto learn = [&](const auto& address) { return learn_server_name(address, handshake); };
    if (settings.auth.tls_name.empty() && std::ranges::count_if(addresses, learn) > 0)
      status = TRY(attempt(settings, handshake));
    if (!has_wrong_name()) return status;
    return Error(ErrorCode::refused, describe_wrong_name(addresses[0], handshake, settings.auth))
        .in(redacted(settings.servers));
  }
};

LibnatsConnection::LibnatsConnection(std::unique_ptr<State> state) : state_(std::move(state)) {}

LibnatsConnection::~LibnatsConnection() = default;

namespace {

Result<std::unique_ptr<NatsConnection>> open_libnats(const ConnectSettings& settings) {
  using State = LibnatsConnection::State;
  TRY(base::check_canceled());
  base::log::debug("nats connect to {} as {}", redacted(settings.servers), settings.name);
  auto state = std::make_unique<State>();
  state->events = settings.events;
  if (!settings.auth.context.empty())
    state->inbox_prefix = TRY(plan::read_nats_context(settings.auth.context)).inbox_prefix;

  // Try the handshake order that worked last. Servers in a cluster usually use the same one, so
  // only the first connection times out waiting for INFO.
  static std::atomic<Handshake> last_working = Handshake::after_info;
  const auto usual = last_working.load();
  const auto status = TRY(state->connect(settings, usual));
  if (status != NATS_OK) {
    auto error = connect_error(status, settings.auth, redacted(settings.servers));
    if (status == NATS_NO_SERVER && !dial_failure.empty())
      error = Error(ErrorCode::io, dial_failure).in(redacted(settings.servers));
    if (!may_need_other_handshake(status, usual, settings.servers.size())) return error;

    TRY(base::check_canceled());
    const auto other = usual == Handshake::first ? Handshake::after_info : Handshake::first;
    const auto second = TRY(state->connect(settings, other));
    if (second != NATS_OK) {
      const bool has_answered = second == NATS_CONNECTION_AUTH_FAILED ||
                                second == NATS_SECURE_CONNECTION_WANTED ||
                                (second == NATS_SSL_ERROR && has_rejected_certificate());
      return has_answered ? connect_error(second, settings.auth, redacted(settings.servers))
                          : error;
    }
    last_working = other;
  }

  return std::unique_ptr<NatsConnection>(std::make_unique<LibnatsConnection>(std::move(state)));
}

// Identifies the servers and the credentials for LoginBackoff.
std::string login_of(const ConnectSettings& settings) {
  const auto& auth = settings.auth;
  auto parts = settings.servers;
  std::ranges::sort(parts);
  parts.insert(parts.end(),
               {auth.context, auth.user, auth.creds, auth.cert, settings.generated.password});
  for (const auto& secret : {auth.password, auth.token, auth.nkey})
    parts.insert(parts.end(), {secret.file, secret.variable, secret.command});
  return base::join(parts, "\n");
}

}  // namespace

Result<std::unique_ptr<NatsConnection>> NatsConnection::open(const ConnectSettings& settings) {
  if (auto* network = base::Injected<Network>::get()) return network->connect(settings);
  const auto login = login_of(settings);
  TRY(login_backoff().admit(login));

  auto opened = open_libnats(settings);
  const auto is_rejected = [&] {
    return !opened && (is_login_rejected(opened.error()) || is_login_missing(opened.error()));
  };
  if (is_rejected()) {
    // A secret may have expired since its command printed it.
    const auto has_changed = refresh_rejected_secrets(settings.auth);
    if (!has_changed) {
      opened = Error(ErrorCode::refused, opened.error().what + "; " + has_changed.error().what);
    } else if (*has_changed) {
      opened = open_libnats(settings);
    }
  }

  if (is_rejected()) login_backoff().note_rejection(login, opened.error());
  if (!opened) return opened;
  login_backoff().note_acceptance(login);
  note_accepted_secrets(settings.auth);
  return opened;
}

Result<void> LibnatsConnection::publish(const std::string& subject,
                                        std::string_view data,
                                        const std::string& reply,
                                        const Headers& headers) {
  // libnats sends a subject as it is, so the server would take the rest for a reply subject or a command.
  if ((subject + reply).find_first_of(" \t\r\n") != std::string::npos) {
    return Error(ErrorCode::invalid,
                 fmt::format("publish to '{}': a subject cannot contain whitespace",
                             base::printable_line(subject)));
  }
  natsMsg* message = nullptr;
  auto status = natsMsg_Create(&message,
                               subject.c_str(),
                               reply.empty() ? nullptr : reply.c_str(),
                               data.data(),
                               static_cast<int>(data.size()));
  for (const auto& [name, value] : headers) {
    if (status == NATS_OK) status = natsMsgHeader_Set(message, name.c_str(), value.c_str());
  }
  if (status == NATS_OK) status = natsConnection_PublishMsg(state_->connection, message);
  natsMsg_Destroy(message);
  return check(status, "publish to " + subject);
}

Result<void> LibnatsConnection::flush(base::nanoseconds timeout) {
  return check(natsConnection_FlushTimeout(state_->connection, to_millis(timeout)), "flush");
}

Result<void> LibnatsConnection::subscribe(const std::string& subject,
                                          const std::string& queue,
                                          std::function<void(const Message&)> handler) {
  auto owned = std::make_unique<State::Handler>(State::Handler{*state_, std::move(handler)});
  auto& entry = *owned;
  const std::lock_guard lock(state_->mutex);
  state_->handlers.push_back(std::move(owned));

  const auto status =
      queue.empty()
          ? natsConnection_Subscribe(
                &entry.subscription, state_->connection, subject.c_str(), State::on_message, &entry)
          : natsConnection_QueueSubscribe(&entry.subscription,
                                          state_->connection,
                                          subject.c_str(),
                                          queue.c_str(),
                                          State::on_message,
                                          &entry);
  if (status != NATS_OK) {
    state_->handlers.pop_back();
    return libnats_error(status, "subscribe to " + subject);
  }

  if (natsSubscription_SetOnCompleteCB(entry.subscription, State::on_complete, &entry) == NATS_OK) {
    ++state_->active_subscriptions;
  }
  return {};
}

Result<Message> NatsConnection::request(const std::string& subject,
                                        std::string_view data,
                                        base::nanoseconds timeout) {
  if (is_changing_request(subject)) TRY(base::confirm_lease());
  auto responses = TRY(request_many(subject, data, 1, timeout));
  if (responses.empty()) return libnats_error(NATS_TIMEOUT, "request to " + subject);
  return std::move(responses.front());
}

Result<std::vector<Message>> NatsConnection::request_each(const std::string& subject,
                                                          const std::vector<std::string>& payloads,
                                                          base::nanoseconds timeout) {
  std::vector<Message> responses;
  for (const auto& payload : payloads)
    responses.push_back(TRY(request(subject, payload, timeout)));
  return responses;
}

Result<void> LibnatsConnection::open_inbox() {
  const std::lock_guard lock(state_->inbox_mutex);
  if (!state_->inbox.empty()) return {};
  const auto inbox = new_inbox();
  TRY(subscribe(inbox + ".*", {}, [state = state_.get()](const Message& message) {
    state->on_response(message);
  }));
  state_->inbox = inbox;
  return {};
}

Result<std::vector<Message>> LibnatsConnection::request_many(const std::string& subject,
                                                             std::string_view data,
                                                             std::size_t max_responses,
                                                             base::nanoseconds timeout) {
  TRY(open_inbox());
  const auto started = base::current_clock().now();
  auto responses = await_responses(TRY(send_request(subject, data)), max_responses, timeout);
  base::log::debug("nats request {}: {} after {}",
                   subject,
                   base::count_of(responses ? responses->size() : 0, "response"),
                   base::format_duration(base::current_clock().now() - started));
  return responses;
}

Result<std::vector<Message>> LibnatsConnection::request_each(
    const std::string& subject,
    const std::vector<std::string>& payloads,
    base::nanoseconds timeout) {
  TRY(open_inbox());
  std::vector<std::string> replies;
  const auto exchange = [&]() -> Result<std::vector<Message>> {
    for (const auto& payload : payloads)
      replies.push_back(TRY(send_request(subject, payload)));
    std::vector<Message> responses;
    for (const auto& reply : replies) {
      auto response = TRY(await_responses(reply, 1, timeout));
      if (response.empty()) return libnats_error(NATS_TIMEOUT, "request to " + subject);
      responses.push_back(std::move(response.front()));
    }
    return responses;
  };
  auto responses = exchange();
  for (const auto& reply : replies)
    state_->remove_pending_request(reply);
  return responses;
}

Result<std::string> LibnatsConnection::send_request(const std::string& subject,
                                                    std::string_view data) {
  auto reply = state_->add_pending_request(subject);
  const auto sent = publish(subject, data, reply, {});
  if (sent) return reply;
  state_->remove_pending_request(reply);
  return sent.error();
}

Result<std::vector<Message>> LibnatsConnection::await_responses(const std::string& reply,
                                                                std::size_t max_responses,
                                                                base::nanoseconds timeout) {
  std::unique_lock lock(state_->mutex);
  auto& pending = state_->pending_requests.at(reply);
  state_->changed.wait_for(lock, base::wait_context().stop, timeout, [&] {
    return state_->closed || pending.has_no_responders || pending.responses.size() >= max_responses;
  });
  auto [subject, responses, has_no_responders, violation] = std::move(pending);
  state_->pending_requests.erase(reply);
  const bool is_closed = state_->closed;
  lock.unlock();

  const auto operation = "request to " + subject;
  if (responses.size() < max_responses) TRY(base::check_canceled());
  if (responses.empty() && !violation.empty()) {
    return Error(
        ErrorCode::timeout,
        fmt::format("{}: {}; allow that subject in the user's permissions", operation, violation));
  }
  if (has_no_responders) return libnats_error(NATS_NO_RESPONDERS, operation);
  if (is_closed && responses.size() < max_responses)
    return libnats_error(NATS_CONNECTION_CLOSED, operation);
  if (responses.size() > max_responses) responses.resize(max_responses);
  return responses;
}

std::string LibnatsConnection::server() const {
  char url[256] = {};
  return natsConnection_GetConnectedUrl(state_->connection, url, sizeof url) == NATS_OK
             ? redacted(url)
             : std::string();
}

std::string LibnatsConnection::server_id() const {
  char id[256] = {};
  return natsConnection_GetConnectedServerId(state_->connection, id, sizeof id) == NATS_OK
             ? id
             : std::string();
}

void LibnatsConnection::drain(base::nanoseconds timeout) {
  if (natsConnection_DrainTimeout(state_->connection, to_millis(timeout)) == NATS_OK) {
    std::unique_lock lock(state_->mutex);
    state_->changed.wait_for(lock, timeout, [this] { return state_->closed; });
  }
  close();
}

void LibnatsConnection::close() {
  natsConnection_Close(state_->connection);
}

std::string NatsConnection::new_inbox() const {
  return "_INBOX." + random_token();
}

std::string LibnatsConnection::new_inbox() const {
  const auto& prefix = state_->inbox_prefix;
  return prefix.empty() ? NatsConnection::new_inbox() : prefix + "." + random_token();
}

std::string client_url(const plan::Address& address) {
  return fmt::format("nats://{}:{}",
                     !address.host.contains(':') ? address.host : "[" + address.host + "]",
                     address.port);
}

std::string client_url(const plan::Node& node) {
  return client_url(client_address(node));
}

}  // namespace net
