// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/io/poller.h"
#include "findings/finding.h"

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

// Locates auth callout services. Such a service authenticates other clients, but is itself a
// client. While no instance is connected, the servers reject those clients, and client libraries
// give up after two rejections.
// Source: nats-server server/auth_callout.go, and its issue 7136.
namespace clients {

inline constexpr std::string_view kAuthCalloutSubject = "$SYS.REQ.USER.AUTH";

// The risk that a restart disconnects every instance of an auth callout service. Reported for the
// account in which the service runs.
extern const findings::Kind kAuthCallout;

// The locations of an auth callout service's instances. Maps each node name to the connection ID of
// one instance connected to that node, or of the leaf node that leads to it.
using CalloutInstances = std::map<std::string, std::uint64_t>;

using AuthCallouts = std::map<std::string, CalloutInstances>;  // by account

// Finds the auth callout services on all responding servers, even those with too many subscriptions
// to list, and behind their leaf nodes. Returns an error if any request fails.
base::Result<AuthCallouts> find_auth_callouts(const cluster::Poller& poller);

}  // namespace clients
