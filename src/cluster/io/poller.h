// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "cluster/freshness.h"
#include "cluster/interest.h"
#include "cluster/io/client_lister.h"
#include "cluster/io/monitoring_client.h"
#include "cluster/io/system_account.h"
#include "cluster/sample.h"
#include "plan/plan.h"

#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace cluster {

// Polls every node once per second, and on demand. Large clusters are polled less often. Uses HTTP
// for nodes with a monitoring port, and the system account otherwise.
//
// While no reader asks for a poll and no server changes its state, routes or number of clients, the
// interval grows from the tenth second on, to four seconds.
//
// The Sample of an unresponsive node contains the error and no data from earlier polls. A slow node
// delays the others by at most 10 ms.
//
// Thread-safe.
class Poller {
 public:
  using Subjects = cluster::Subjects;

  static constexpr base::nanoseconds kPageTimeout = ClientLister::kPageTimeout;

  // `clock` must outlive the poller. `system` optionally provides system account access. `auth`
  // supplies the TLS settings for HTTPS monitoring ports.
  explicit Poller(base::Clock& clock,
                  std::optional<SystemSettings> system = {},
                  plan::Auth auth = {});
  ~Poller();

  void add(const plan::Node& node);
  void remove(const std::string& node);

  // Returns the latest samples, whatever their age. Use it for display and for facts that rarely
  // change, such as versions and server IDs. Use fetch() for decisions about health.
  [[nodiscard]] Snapshot cached() const;

  // Returns what cached() would have returned at `time`. Omits nodes whose samples from that time
  // have been discarded.
  Snapshot cached_at(base::Time time) const;
  void keep_samples_for(base::nanoseconds duration);  // for cached_at(); the default is zero

  // Keeps the interval from growing, for a reader that shows cached() as current.
  void poll_steadily();

  // Polls the nodes now, and blocks until each has responded or failed. Never returns older data
  // than `freshness` allows: a part that could not be renewed is left empty, and Sample::error says
  // why. That includes a canceled WaitContext, which ends the call immediately.
  //
  // A node that has not responded for five seconds gets only 100 ms, and otherwise keeps its last
  // error. Its poll continues in the background.
  [[nodiscard]] Snapshot fetch(const Freshness& freshness = {});

  // Like fetch(), for a caller that needs only the effect on cached() and system().
  void refresh(const Freshness& freshness = {}) { static_cast<void>(fetch(freshness)); }

  // Keeps the account names that a run has recorded; see AccountNames::keep().
  void keep_account_names(const Baseline& recorded);

  // Sets whether to ignore JetStream. While it is ignored, polls report every server as running
  // without JetStream. See playbook::Steps::toggles_jetstream.
  void ignore_jetstream(bool is_ignored);

  // Hold one while streams or consumers get new replicas. Some versions erase a consumer if /healthz
  // checks it at that moment (health-check-resets-replicas). Until the guard is destroyed, polls
  // do not request /healthz from a healthy server of such a version, so it counts only others.
  // Call fetch() before the change, so that no earlier request is still in flight.
  class ScalingGuard {
   public:
    explicit ScalingGuard(Poller& poller);
    ScalingGuard(const ScalingGuard&) = delete;
    ScalingGuard& operator=(const ScalingGuard&) = delete;
    ~ScalingGuard();

   private:
    Poller& poller_;
  };

  // Fetches all clients of a polled node. A sample contains only the first few.
  base::Result<std::vector<nats::ConnInfo>> clients(const std::string& node,
                                                    Subjects subjects = Subjects::omit,
                                                    Counters counters = Counters::recent) const;

  // Fetches up to 1,024 of the most recently closed connections.
  base::Result<std::vector<nats::ConnInfo>> closed_clients(const std::string& node) const;

  // Queries a monitoring endpoint of a polled node; see MonitoringClient::request().
  base::Result<base::Json> request(const std::string& node,
                                   MonitoringEndpoint endpoint,
                                   const base::Json& options,
                                   base::nanoseconds timeout = kPageTimeout) const;

  // Queries the account names of a polled node.
  base::Result<std::vector<std::string>> accounts(const std::string& node) const;

  // Fetches the node's local subscriptions and the subscriptions it has learned from other servers.
  base::Result<Interest> interest(const std::string& node) const;

  // Returns the log that each snapshot refers to, for whoever receives the API advisories.
  std::shared_ptr<RemovalLog> removals() const;

  // Returns the system account client, or nullptr if natsctl cannot use the system account. If
  // natsctl connects through a temporary node, returns nullptr until that node has responded to a
  // poll.
  SystemAccount* system() const;

 private:
  Snapshot fetch_once(const Freshness& freshness);

  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace cluster
