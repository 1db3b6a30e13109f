// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "base/result.h"
#include "nats/monitoring.h"

#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace cluster {
struct RaftGroupView;
class StreamAccess;
class SystemAccount;
}  // namespace cluster

namespace actions {

struct Context;

// Sends every step-down and every disconnect of a run, within one budget. Thread-safe.
//
// A group is unavailable during each election. In one step, it therefore gets at most 30 elections
// for the same goal, and none after they have left it without a leader for 10 s. A `goal` is the node
// that the caller keeps requesting elections for; it is empty if any new leader will do.
class Disruptions {
 public:
  // The number of requests to each server. A step-down counts for the server that was the leader.
  struct Counts {
    std::map<std::string, std::int64_t> step_downs = {};  // of streams and consumers
    std::map<std::string, std::int64_t> meta_step_downs = {};
    std::map<std::string, std::int64_t> notifications = {};
    std::map<std::string, std::int64_t> disconnects = {};

    bool operator==(const Counts&) const = default;
  };

  struct Client {
    std::string node;
    std::string server_id;
    std::uint64_t cid = 0;
    // A server handles requests in order, so only the last one of a series needs to be awaited.
    bool is_awaited = true;
  };

  // The clients of one server that have been notified, as they were at that time.
  struct Notice {
    std::string server_id = {};
    std::vector<nats::ConnInfo> clients = {};
    base::Time sent{};  // to the last application
  };

  // A reconnect takes several times as long if many happen at once.
  static constexpr base::nanoseconds kDisconnectInterval = std::chrono::milliseconds(10);

  // Asks the group's leader to step down, and returns after at least 250 ms. Only servers with
  // cluster::supports_placement() may be given a `preferred` successor. Returns ErrorCode::invalid
  // without a request if the budget is used up, or check_safe_to_elect() fails.
  base::Result<void> step_down(const Context& context,
                               cluster::StreamAccess& access,
                               const cluster::RaftGroupView& group,
                               const std::string& preferred = {},
                               const std::string& goal = {});

  base::Result<void> step_down_meta_leader(const Context& context,
                                           const std::string& leader,
                                           const std::string& preferred = {},
                                           const std::string& goal = {});

  // Tells the budget how the elections went. Call it for each sample of a group while awaiting them.
  void observe(const cluster::RaftGroupView& group, base::Time now);

  // Sends a lame duck notification to one client. This and disconnect() return false if the client
  // had already left, and ErrorCode::not_found if the server does not support the request.
  base::Result<bool> notify(cluster::SystemAccount& system, const Client& client);

  // These hand a notice from one step to a later one. It has no clients if there is none for that server.
  void keep_notice(Notice notice);
  Notice take_notice(const std::string& server_id);

  // Closes a client's connection, and then blocks for `interval`. The intervals of all threads add up.
  base::Result<bool> disconnect(cluster::SystemAccount& system,
                                const Client& client,
                                base::nanoseconds interval = kDisconnectInterval);

  // Returns the requests since the last call, for the journal, and renews the budget.
  Counts end_step();

 private:
  struct Elections {
    std::string goal = {};
    int count = 0;
    base::nanoseconds without_leader{};
    std::optional<base::Time> leaderless_at = {};  // until when `without_leader` has been counted
  };

  base::Result<void> spend_election(const std::string& key,
                                    const std::string& goal,
                                    base::Time now);
  void count(std::map<std::string, std::int64_t> Counts::* kind, const std::string& node);

  std::mutex mutex_;                            // protects the members below
  std::map<std::string, Elections> elections_;  // by group key
  base::Time next_disconnect_{};
  Notice notice_;
  Counts counts_;
};

}  // namespace actions
