// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/accounts/account.h"
#include "broker/accounts/connection_type.h"
#include "broker/accounts/operator_accounts.h"
#include "broker/accounts/permissions.h"

#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

// Authentication of CONNECT by user name, password, token, nkey or TLS certificate.
// Source: nats-server server/auth.go (processClientOrLeafAuthentication)
namespace broker {

struct User {
  std::string name = {};
  std::string password = {};                        // plain or bcrypt
  std::string account = {};                         // empty: $G
  std::optional<PermissionRules> permissions = {};  // nullopt: unrestricted
  bool nkey = false;  // `name` is a public nkey; the client must sign the nonce
  std::vector<std::string> connection_types = {};  // allowed connection types; empty: any
  bool proxy_required = false;  // accepts only connections through a trusted proxy

  bool operator==(const User&) const = default;
};

// Auth callout: an external service makes the final authentication decision. It subscribes in an
// account and signs its responses. Source: github.com/nats-io/nats-architecture-and-design ADR-26
struct CalloutRules {
  std::string issuer = {};   // public key that signs the responses
  std::string account = {};  // account in which the service subscribes
  // Users that the callout service itself connects as. They bypass the callout.
  std::vector<std::string> users = {};
  std::string xkey = {};  // public curve key to encrypt requests with; empty: plaintext
  // Accounts whose users are subject to the callout; empty: all.
  std::vector<std::string> allowed_accounts = {};

  bool operator==(const CalloutRules&) const = default;
};

// The authentication settings of the `authorization` and `accounts` blocks. Plain data, filled by
// the server's configuration.
struct AuthRules {
  std::string user = {};  // authorization { user, password }
  std::string password = {};
  // Permissions for clients that authenticate with `user` or `token`, and for any entry in `users`
  // that has none of its own.
  std::optional<PermissionRules> default_permissions = {};
  std::string token = {};
  std::vector<User> users = {};  // from `authorization` and all accounts
  std::string no_auth_user = {};
  // Only users of the system account are configured. Other clients are assigned to $G without
  // credentials, although INFO has auth_required.
  bool only_system = false;
  bool proxy_required = false;  // like User::proxy_required, for the single user and the token
  std::vector<std::string> trusted_proxies = {};  // public keys
  bool map_certificates = false;  // maps the subject of the client's TLS certificate to a user
  std::optional<CalloutRules> callout = {};
  // Operator mode: if enabled, clients authenticate with user JWTs only.
  OperatorRules trust = {};
  // Type of the connections that these rules apply to.
  ConnectionType connection_type = ConnectionType::standard;

  bool operator==(const AuthRules&) const = default;
};

struct Credentials {
  std::string user = {};
  std::string password = {};
  std::string token = {};
  // From the TLS certificate, in order of precedence.
  std::vector<std::string> certificate_names = {};
  std::string nkey = {};
  std::string signature = {};  // of the nonce sent in INFO
  std::string nonce = {};
  std::string jwt = {};
  std::string proxy = {};    // public key of the trusted proxy in use; empty: none
  std::string address = {};  // remote IP address
  ConnectionType connection_type = ConnectionType::standard;

  bool empty() const { return user.empty() && password.empty() && token.empty() && nkey.empty(); }
};

// Properties of a user's JWT other than its identity.
struct UserClaimsGrant {
  std::string subject = {};     // the user's public key, regardless of its name
  std::string issuer = {};      // public key that signed the JWT
  bool by_signing_key = false;  // signed by a signing key, not by the account's identity key
  std::string name = {};
  std::vector<std::string> tags = {};
  std::int64_t issued = 0;  // Unix time in seconds
  bool bearer = false;
  bool from_callout = false;  // issued by an auth callout service
  std::int64_t max_subscriptions = kNoLimit;
  std::int64_t max_payload = kNoLimit;
  base::WallTime until = base::WallTime::max();
  std::shared_ptr<const KnownClaims> account_claims =
      {};  // the account claims used for authentication
};

// An authenticated user.
struct Identity {
  std::string user = {};  // empty: anonymous
  Account* account = nullptr;
  std::shared_ptr<const Permissions> permissions = {};  // null: unrestricted
  std::shared_ptr<const UserClaimsGrant> grant = {};    // null: authenticated without a JWT
  bool proxy_required = false;  // must be rejected unless connected through a trusted proxy
};

// Checks client credentials against the configured rules. Immutable and thread-safe; a reload
// creates a new instance.
class Authenticator {
 public:
  Authenticator(AuthRules rules,
                AccountTable& accounts,
                std::shared_ptr<OperatorAccounts> trusted = nullptr);

  // Returns true if a client must authenticate with CONNECT before anything else; INFO then has
  // auth_required.
  bool required() const;

  // Returns true if any authentication is configured, even if no_auth_user admits clients without
  // credentials. Reported as auth_required by /varz.
  bool configured() const;

  // Returns true if INFO must contain a nonce for clients to sign.
  bool needs_nonce() const {
    return has_nkeys_ || rules_.trust.enabled() || !rules_.trusted_proxies.empty();
  }

  // Returns the public key of the trusted proxy that signed `nonce`. Returns an empty string if
  // there is no signature or no proxy is trusted, and nullopt if the signature matches no trusted
  // proxy.
  // Source: nats-server server/auth.go (proxyCheck)
  std::optional<std::string> proxy_of(std::string_view signature, std::string_view nonce) const;

  // Null unless in operator mode. In operator mode, authenticate_jwt() (jwt_authentication.h) replaces
  // authenticate().
  const std::shared_ptr<OperatorAccounts>& trusted() const { return trusted_; }

  // Returns the identity of a client without credentials: no_auth_user, or an anonymous user of $G
  // if nothing is configured; nullopt if credentials are required.
  std::optional<Identity> anonymous() const;

  std::optional<Identity> authenticate(const Credentials& credentials) const;

  // Returns the current identity of a client that the previous Authenticator (`before`) accepted,
  // skipping the password check if the configured password is unchanged. Returns nullopt if the
  // client must go through authenticate() again.
  std::optional<Identity> revalidate(const Credentials& credentials,
                                     const Authenticator& before) const;

  // Returns true if authenticate() takes tens of milliseconds (bcrypt).
  bool is_slow(const Credentials& credentials) const;

  // Returns the auth callout responsible for a client with these credentials, or null if none
  // applies. `identity` is the result of local authentication, or nullopt if that failed.
  const CalloutRules* service_for(const Credentials& credentials,
                                  const std::optional<Identity>& identity) const;

  const AuthRules& rules() const { return rules_; }

 private:
  struct Entry {
    std::string password;
    bool nkey = false;
    bool allowed = true;  // for this connection type
    Identity identity;
  };

  // Authenticates by nkey; returns nullopt if the key is unknown or the signature is invalid.
  std::optional<Identity> by_nkey(const Credentials& credentials) const;
  const Entry* find(const std::string& name, bool nkey) const;

  // The identity that a client claims, with the configured and the supplied secret to compare. The
  // pointers refer to data owned by the Authenticator and the Credentials.
  struct Claim {
    const std::string* stored;
    const std::string* given;
    const Identity* identity;
  };

  std::optional<Claim> claim(const Credentials& credentials) const;
  std::optional<Claim> claim_by_certificate(const Credentials& credentials) const;

  AuthRules rules_;
  std::shared_ptr<OperatorAccounts> trusted_;
  Identity anonymous_;
  Identity single_user_;  // for the single user or the token
  std::unordered_map<std::string, Entry> users_;
  bool has_nkeys_ = false;
};

}  // namespace broker
