// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "cluster/interest.h"
#include "cluster/io/monitoring_client.h"
#include "cluster/io/system_account.h"
#include "cluster/sample.h"
#include "plan/plan.h"

#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace cluster {

// Polls every node once per second, and whenever a caller waits for a sample. Servers of large
// clusters are polled less often. Uses HTTP for nodes with a monitoring port, else the system account.
//
// A node that does not respond has a Sample with the error and without data of earlier polls. A
// slow node delays the others by at most 10 ms.
//
// Thread-safe.
class Poller {
 public:
  // Whether ConnInfo has subscriptions_list, subscriptions_list_detail, or neither.
  enum class Subjects { omit, list, detail };

  static constexpr base::nanoseconds kPageTimeout = std::chrono::seconds(2);

  // The clock must outlive the poller. `system`: access to the system account, if any.
  // `auth` verifies monitoring ports with TLS.
  explicit Poller(base::Clock& clock,
                  std::optional<SystemSettings> system = {},
                  plan::Auth auth = {});
  ~Poller();

  void add(const plan::Node& node);
  void remove(const std::string& node);

  // Returns the latest samples. The caller checks their age (policy.gates.max_sample_age).
  Snapshot latest() const;

  // Returns what latest() was at that time, without the nodes for which that is no longer known.
  Snapshot latest_at(base::Time time) const;
  void keep_samples_for(base::nanoseconds duration);  // for latest_at(); the default is zero

  // Polls every node now; blocks until each has responded or failed. If the WaitContext of the thread
  // is canceled, returns the latest samples at once.
  // With `only`, polls just that node and returns the latest samples of the others.
  Snapshot poll_now(const std::string& only = {});

  // Makes the next poll of every node include its JetStream state. Otherwise that may be older if
  // the server has many streams and consumers (take_sample.h). Happens by itself when an added node
  // becomes healthy for the first time.
  void renew_jetstream();

  // While this is set, new samples show the servers as if they had no JetStream.
  // See playbook::Steps::toggles_jetstream.
  void ignore_jetstream(bool is_ignored);

  // Queries all clients of a polled node. A sample contains the first ones only.
  base::Result<std::vector<nats::ConnInfo>> clients(const std::string& node,
                                                    Subjects subjects = Subjects::omit) const;

  // Queries the connections that were closed last, up to 1,024.
  base::Result<std::vector<nats::ConnInfo>> closed_clients(const std::string& node) const;

  // Queries a monitoring endpoint of a polled node; see MonitoringClient::request().
  base::Result<base::Json> request(const std::string& node,
                                   MonitoringEndpoint endpoint,
                                   const base::Json& options,
                                   base::nanoseconds timeout = kPageTimeout) const;

  // Queries the account names of a polled node.
  base::Result<std::vector<std::string>> accounts(const std::string& node) const;

  // Queries the subscriptions of the node's clients and those that it knows of other servers.
  base::Result<Interest> interest(const std::string& node) const;

  // Returns the system account client; nullptr if there is no access. Access through a temporary
  // node begins when that node responds for the first time.
  SystemAccount* system() const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace cluster
