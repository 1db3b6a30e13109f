// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/outages.h"
#include "cluster/raft_groups.h"

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

namespace cluster {

// Measures Outages across snapshots. No I/O. Not thread-safe.
class OutageMeter {
 public:
  // Takes note of the streams with one replica, which no server reports while theirs is down.
  void remember_streams(const Baseline& before);

  // Continues the outages that an earlier process last saw `gap` ago (Outages::offline_for).
  void continue_outages(std::map<std::string, base::nanoseconds> offline_for,
                        base::nanoseconds gap);

  void forget_stream(const std::string& key) { hosts_before_.erase(key); }

  // Notes for how long the samples have shown the stream without a leader.
  void note_leaderless(const RaftGroupView& stream, base::nanoseconds duration);

  void observe(const Snapshot& now, base::Time time);

  Outages outages() const;

 private:
  // The latest sample in which a server passed its health check.
  struct HealthySample {
    std::string server_id;
    base::Time taken{};
    bool is_indispensable = false;  // a group has no quorum without the server
    bool leads_stream = false;
    base::nanoseconds unobserved{};  // up to then
    bool has_been_silent = false;    // since then
    bool has_been_offline = false;   // likewise
  };

  void update_unobserved(const Snapshot& now, base::Time time);
  bool has_missing_stream(const std::string& node) const;
  void take_up_outage(const std::string& node, const Sample& sample, bool is_healthy);
  void update_outages(const Snapshot& now);

  std::shared_ptr<const RaftGroups> groups_;
  std::set<std::string> indispensable_;                // nodes, according to groups_
  std::set<std::string> leaders_;                      // of streams, likewise
  std::map<std::string, std::string> hosts_before_;    // of the streams with one replica, by key
  std::map<std::string, HealthySample> last_healthy_;  // by node
  std::map<std::string, base::nanoseconds> earlier_;   // outages to continue, by node
  base::nanoseconds gap_{};                            // since they were measured
  Outages outages_;
  std::optional<base::Time> last_response_;  // from any server
  base::nanoseconds silence_{};              // since then
};

}  // namespace cluster
