// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/accounts/authenticator.h"
#include "broker/claims/authorization.h"

#include <memory>
#include <optional>
#include <string>
#include <string_view>

// Validation of auth callout responses.
// Source: nats-server server/auth_callout.go; github.com/nats-io/nats-architecture-and-design
// ADR-26
namespace broker {

// An auth callout request in progress.
struct OpenCallout {
  Account* account = nullptr;  // account in which the service subscribes
  std::string user_nkey = {};  // the public key that the response must be issued for
  std::string server_id = {};
  std::string user = {};                   // default name, unless the response contains one
  std::optional<CalloutRules> rules = {};  // if configured in the `authorization` block
  // Set instead of `rules` if the callout is configured in the account's JWT claims.
  std::shared_ptr<OperatorAccounts> trusted = {};
};

// Returns the identity granted by an auth callout response, or the rejection reason as nats-server
// words it. `encrypted` indicates whether the response was encrypted. May block while fetching
// other accounts' claims.
base::Result<Identity> verify_callout_response(const OpenCallout& callout,
                                               std::string_view response,
                                               bool encrypted,
                                               AccountTable& accounts,
                                               base::WallTime now);

}  // namespace broker
