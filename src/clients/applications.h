// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/io/poller.h"
#include "plan/plan.h"

#include <map>
#include <string>
#include <utility>
#include <vector>

// Groups connections by the application that they belong to, as far as monitoring shows it.
namespace clients {

struct Application {
  // cluster::application_name() after the account, unless that is the global one: "APP/orders-*".
  std::string name;
  std::string library;  // "go 1.31.0"

  auto operator<=>(const Application&) const = default;
};

Application application_of(const nats::ConnInfo& client);

// Returns "3 × APP/orders-*, billing", cut with a count.
std::string describe_applications(const std::vector<nats::ConnInfo>& clients);

// Returns whether the client has closed the connection, and not the server.
bool has_ended_itself(const nats::ConnInfo& closed);

// A connection that is younger than this may be that of a job or of a single request.
inline constexpr base::nanoseconds kShortLife = std::chrono::minutes(1);

struct Connection {
  std::string node;
  nats::ConnInfo client;

  // Servers number their connections, each on its own.
  std::pair<std::string, std::uint64_t> id() const { return {node, client.cid}; }
};

using Connections = std::vector<Connection>;

using Applications = std::map<Application, Connections>;

// Fetches the connections of all servers of the plan, except those of natsctl and of leaf nodes.
// Returns an error if a member does not respond.
base::Result<Applications> list_applications(const cluster::Poller& poller, const plan::Plan& plan);

}  // namespace clients
