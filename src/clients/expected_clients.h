// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/units.h"
#include "clients/client_counts.h"
#include "findings/acceptances.h"

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace clients {

// Raised at the end of a run. Its subject is subject_of() a client.
extern const findings::Kind kMissingClients;

// Returns the name of a client, or "unnamed".
std::string subject_of(const std::string& client_name);

// Returns false for natsctl's own clients, connections that have not logged in, and those for which
// kMissingClients is accepted.
bool is_expected_back(const nats::ConnInfo& client, const findings::Acceptances& accepted);

// The clients that a run has disconnected and that have not been seen again. Pure.
//
// Connections with the same name and library are counted together, since a client may reach its
// next server from another address.
class ExpectedClients {
 public:
  // Adds the clients `leaving` that are expected back. They are among `all` clients of the servers at
  // `time`.
  void add(const std::vector<nats::ConnInfo>& leaving,
           const std::vector<nats::ConnInfo>& all,
           const findings::Acceptances& accepted,
           base::WallTime time);

  // Notes that the clients of a node are disconnected although they could not be listed.
  void add_unlisted(const std::string& node) { unlisted_nodes_.insert(node); }

  // Removes the clients that are among the open `connections` again, as subscribers if they
  // were, and those that have finished, according to the closed ones. Returns the others.
  ClientCounts update(const std::vector<nats::ConnInfo>& connections);

  // Removes the clients that have finished on a draining server before it could disconnect them.
  // Keeps long-lived subscribers, which must have left because of the notification.
  void remove_finished(const std::vector<nats::ConnInfo>& closed);

  // Removes these clients, and those that are counted together with them.
  void remove(const ClientCounts& clients);

  // Removes the clients for which kMissingClients is accepted.
  void remove_accepted(const findings::Acceptances& accepted);

  // Returns whether clients were added since the last call of give_up().
  bool is_waiting() const;
  void give_up();

  bool empty() const { return groups_.empty(); }

  const std::set<std::string>& unlisted_nodes() const { return unlisted_nodes_; }

  base::Json to_json() const;
  static ExpectedClients from_json(const base::Json& json);

 private:
  struct Group {
    ClientCounts clients;  // on all servers
    base::WallTime since;
    // Those that had just connected. Such a publisher may reconnect and finish before it is seen.
    // For all other clients, a later connection that has ended proves nothing.
    int recent = 0;
    bool is_overdue = false;
  };

  std::map<std::pair<std::string, std::string>, Group> groups_;  // by name and library
  std::set<std::string> unlisted_nodes_;
};

}  // namespace clients
