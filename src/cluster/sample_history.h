// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/account_names.h"
#include "cluster/sample.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace cluster {

// On a server with more clients, readers reuse an earlier list instead of fetching all of it.
inline constexpr std::int64_t kMaxClientsAlwaysListed = 1000;

// Keeps a node's earlier polls, so that conditions can look at changes over time. The data is
// specific to one process, so it is cleared when the server ID changes or is missing.
//
// Not thread-safe.
class SampleHistory {
 public:
  // Returns whether it is time to poll the server's JetStream state (/jsz) again.
  bool needs_jetstream(const std::string& server_id, base::Time now) const;

  // store_jetstream() saves a /jsz response and schedules the next request after `interval`. After
  // a failed request, call clear_jetstream() instead, which makes the next request due immediately.
  void store_jetstream(JetStreamSample sample, base::nanoseconds interval);
  void clear_jetstream();

  // Makes the next request due immediately, unless the stored response was requested after `time`.
  void require_jetstream_after(base::Time time);

  // Factor by which background polls fetch /jsz less often than Freshness::paced().
  static constexpr int kBackgroundSlowdown = 4;

  // Returns whether the server's closed connections should be fetched again, because a client may
  // have been rejected since the last fetch. This stays true for a while after each new connection,
  // because a server takes up to two seconds to reject a client that sends no credentials.
  bool needs_auth_results(const nats::Varz& varz, base::Time now);

  void store_auth_results(std::optional<AuthResults> auth_results) {
    auth_results_ = std::move(auth_results);
  }

  // Returns the stored summary of the clients with their current number, or nullopt if it is time to
  // fetch another. Listing thousands of connections at every poll would be a load on the server,
  // and the summary describes only the oldest ones.
  std::optional<Clients> reusable_clients(const nats::Varz& varz, base::Time now) const;
  void store_clients(const Clients& clients, const nats::Varz& varz, base::Time now);

  // How long old /jsz responses are kept in Sample::jetstream_earlier. This is longer than the
  // polling interval of any server.
  static constexpr base::nanoseconds kHistoryWindow = std::chrono::minutes(2);

  // Fills in the fields of `sample` that come from earlier polls, and remembers its current values
  // for the next poll.
  void complete(Sample& sample);

  // The server features seen so far, used to predict which requests the next poll will need.
  struct Outline {
    std::string server_id = {};  // empty if the server has not responded
    bool reuses_clients = false;
    bool has_new_auth_results = false;
    bool has_gateways = false;
    bool has_leafs = false;
    bool has_healthy_jetstream = false;
    std::int64_t subscriptions = 0;
  };

  std::set<std::string>
      directly_read;  // R1 streams that served direct gets; kept across server restarts
  std::optional<base::Time> direct_gets_counted;
  // The nodes of one snapshot must share this object.
  std::shared_ptr<AccountNames> account_names = std::make_shared<AccountNames>();
  Outline outline;
  std::optional<base::nanoseconds> round_trip;  // fastest /varz response, across restarts
  base::nanoseconds jsz_effort{};  // duration of the last /jsz request, minus the round trip

 private:
  void prune(base::Time now);
  void add_durations(Sample& sample);

  std::string server_id_;
  std::shared_ptr<const JetStreamSample> first_;  // kept even if a poll fails
  std::shared_ptr<const JetStreamSample> latest_;
  std::shared_ptr<const JetStreamSample> before_;
  std::vector<std::shared_ptr<const JetStreamSample>> earlier_;  // newest first
  base::nanoseconds interval_{};
  std::optional<EarlierSample> previous_poll_;
  std::shared_ptr<const RouteSample> earlier_routes_;
  std::shared_ptr<const RouteSample> recent_routes_;  // the next earlier_routes_
  std::optional<base::Time> meta_leader_lost_;

  struct ListedClients {
    std::string server_id = {};
    base::Time time{};
    std::int64_t connections = 0;  // in /varz, which does not count leaf nodes
    Clients clients = {};
  } listed_;

  std::string auth_results_of_;  // server ID
  std::optional<AuthResults> auth_results_;
  std::optional<std::int64_t> total_connections_;  // at the previous poll
  std::optional<std::int64_t> connections_;        // at the previous poll
  base::Time last_connection_;
};

}  // namespace cluster
