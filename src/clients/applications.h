// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/poller.h"
#include "plan/plan.h"

#include <map>
#include <string>
#include <vector>

// Groups connections by the application that they belong to, as far as monitoring shows it.
namespace clients {

struct Application {
  // The connection name, with "*" from the first word that distinguishes instances, after its
  // account: "APP/orders-*". Without a name: "unnamed@10.0.0.7".
  std::string name;
  std::string library;  // "go 1.31.0"

  auto operator<=>(const Application&) const = default;
};

// A word distinguishes instances if it is a number, or has five or more characters with a digit
// among them, as the generated parts of host and Pod names do. The first word is kept. Pure.
Application application_of(const nats::ConnInfo& client);

struct Connection {
  std::string node;
  nats::ConnInfo client;
};

using Applications = std::map<Application, std::vector<Connection>>;

// Fetches the connections of all servers of the plan, except those of natsctl and of leaf nodes.
// Returns an error if a member does not respond.
base::Result<Applications> list_applications(const cluster::Poller& poller, const plan::Plan& plan);

}  // namespace clients
