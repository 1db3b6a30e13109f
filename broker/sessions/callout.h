// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/accounts/callout_response.h"
#include "broker/dispatch/internal_client.h"
#include "broker/sessions/clients.h"
#include "nats/nkey.h"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <unordered_set>

// Auth callout: authentication by an external service. Sends a signed request on $SYS.REQ.USER.AUTH
// in the service's account, which may be connected to any server, and verifies the signed response.
// Source: nats-server server/auth_callout.go
namespace broker {

// A request to an auth callout service, which is defined in the config file or, in operator mode,
// in an account's claims.
struct CalloutRequest {
  std::optional<CalloutRules> rules = {};
  Account* account = nullptr;
  std::shared_ptr<OperatorAccounts> trusted = {};
  AuthorizationRequest request = {};  // Callout fills in the keys
  base::nanoseconds timeout{0};
};

// Builds an auth callout request that describes the client and this server. `identity` is the
// identity that the client would have without a callout. Returns nullopt if no callout applies to
// the client.
std::optional<CalloutRequest> make_callout_request(const Credentials& credentials,
                                                   const std::optional<Identity>& identity,
                                                   const Authenticator& authenticator,
                                                   const ClientRules& rules);

// Returns the authentication result for a client that is not subject to auth callout. Failures are
// reported to the callout service's account if one is configured, otherwise to the account `own`.
Admission admit_without_callout(const std::optional<Identity>& identity,
                                const Authenticator& authenticator,
                                AccountTable& accounts,
                                Account* own);

std::optional<AuthorizationRequest::Tls> describe(const TlsPeer* peer);

// Thread-safe. Destroy it after the workers have stopped.
class Callout {
 public:
  // `server` signs requests; `curve` decrypts responses.
  Callout(InternalClient& client,
          AccountTable& accounts,
          nats::NkeyPair server,
          nats::NkeyPair curve);

  // Receives the callout result. May run on any thread and must not block. Not called if the server
  // shuts down first. A timeout is reported as a failure with no reason text.
  using Done = std::function<void(Admission)>;

  void authenticate(CalloutRequest request, Done done);

 private:
  struct Pending;

  void send(const std::shared_ptr<Pending>& pending, InternalMessage message);
  void subscribe(Account& account);
  void on_response(const Received& message);
  void finish(const Pending& pending, std::string response);

  InternalClient& client_;
  AccountTable& accounts_;
  const nats::NkeyPair server_;
  const nats::NkeyPair curve_;
  const std::string inbox_prefix_;  // "$SYS._INBOX.7EqVBCmA.": prefix of the reply subjects

  // Accessed on the worker of client_ only.
  std::unordered_map<std::string, std::shared_ptr<Pending>> pending_;  // by reply subject
  std::unordered_set<const Account*>
      subscribed_accounts_;  // accounts with a subscription for responses
};

}  // namespace broker
