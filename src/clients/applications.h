// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "clients/fleets.h"
#include "cluster/io/poller.h"
#include "plan/plan.h"

#include <map>
#include <string>
#include <utility>
#include <vector>

// Groups connections by application, as far as that can be inferred from monitoring.
namespace clients {

struct Application {
  // The application's name (see cluster::application_name()), prefixed with its account, e.g.
  // "APP/orders-*". Applications in the global account have no prefix.
  std::string name;
  std::string library;  // "go 1.31.0"

  auto operator<=>(const Application&) const = default;
};

// All members of one of the `fleets` have the same application name.
Application application_of(const nats::ConnInfo& client, const Fleets& fleets = {});

// Summarizes clients by application, e.g. "3 × APP/orders-*, billing". Long lists are truncated.
std::string describe_applications(const std::vector<nats::ConnInfo>& clients);

// Returns whether the connection was closed by the client rather than by the server.
bool was_closed_by_client(const nats::ConnInfo& closed);

// Connections younger than this may belong to a short-lived job or a one-off request.
inline constexpr base::nanoseconds kShortLife = std::chrono::minutes(1);

struct Connection {
  std::string node;
  nats::ConnInfo client;

  // Returns a cluster-wide ID. Connection IDs alone are unique only within one server.
  std::pair<std::string, std::uint64_t> id() const { return {node, client.cid}; }
};

using Connections = std::vector<Connection>;

std::vector<nats::ConnInfo> without_nodes(const Connections& connections);

using Applications = std::map<Application, Connections>;

// Fetches the connections of all servers in the plan, grouped by application. Excludes natsctl and
// leaf nodes. Returns an error if a cluster member does not respond.
base::Result<Applications> list_applications(const cluster::Poller& poller, const plan::Plan& plan);

}  // namespace clients
