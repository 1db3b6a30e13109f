// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "discover/discover.h"

#include <optional>
#include <string>
#include <vector>

// Infers which cluster members are down from what the running servers report. No I/O.
namespace discover {

// Returns the names of the JetStream peers that the meta leader lists but that are missing from
// `servers`. A peer whose name is unknown is listed by its ID.
std::vector<std::string> absent_meta_peers(const std::vector<DiscoveredServer>& servers);

// Returns the configured route addresses that do not point to any of `servers`. Each indicates
// either a server that is down or a stale config entry. Addresses that might be an alias for a
// known host are omitted.
std::vector<plan::Address> unused_routes(const std::vector<DiscoveredServer>& servers);

// Returns whether the route is gone from the config file of each server that has loaded it, so that
// only a reload is missing.
bool is_removed_from_configs(const plan::Address& route,
                             const std::vector<DiscoveredServer>& servers);

// Returns whether the server has JetStream, but neither routes nor any client so far, as is the case
// while it recovers its store.
bool may_be_recovering(const nats::Varz& varz);

// Returns whether `candidate` is a member that is missing from `servers` only because a recovering
// server has no routes. One of `servers` must expect it, as a configured route or a JetStream peer.
bool is_unrouted_member(const nats::Varz& candidate, const std::vector<DiscoveredServer>& servers);

// Returns whether `candidate` is a new member of the cluster of one of `servers` that has no
// monitoring. Such a server does not report its routes, so both must advertise a common client URL,
// or one must have the other's route port in its config.
bool is_peer_of_unmonitored(const nats::Varz& candidate,
                            const std::vector<DiscoveredServer>& servers);

// Returns the configured routes at whose hosts a recovering member may run. Empty if no member is missing.
std::vector<plan::Address> routes_to_search(const std::vector<DiscoveredServer>& servers);

// Builds the description of a server that is not responding. Values missing from `config` are
// copied from `model`, a running cluster member. Returns nullopt if the config belongs to a
// different cluster.
std::optional<DiscoveredServer> describe_down_member(
    const platform::Installation& installation,
    const std::optional<config::ServerConfig>& config,
    const DiscoveredServer& model);

}  // namespace discover
