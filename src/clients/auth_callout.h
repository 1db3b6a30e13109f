// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/io/poller.h"
#include "findings/finding.h"

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

// An auth callout service decides on the logins of other clients, and is itself a client. While no
// instance is connected, the servers refuse these logins, and libraries give up after two refusals.
// Source: nats-server server/auth_callout.go, and its issue 7136.
namespace clients {

inline constexpr std::string_view kAuthCalloutSubject = "$SYS.REQ.USER.AUTH";

// The risk that a restart disconnects every instance. Its subject is the account of the service.
extern const findings::Kind kAuthCallout;

// The instances of one service: the ID of a connection on each node that has one.
using CalloutInstances = std::map<std::string, std::uint64_t>;

using AuthCallouts = std::map<std::string, CalloutInstances>;  // by account

// Asks all servers that respond, also those with too many subscriptions to list them. It does not
// find instances behind a leaf node. Returns an error if one of the requests fails.
base::Result<AuthCallouts> find_auth_callouts(const cluster::Poller& poller);

}  // namespace clients
