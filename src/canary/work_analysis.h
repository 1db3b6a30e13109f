// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "canary/client_traffic.h"
#include "findings/finding.h"

#include <map>
#include <set>
#include <string>
#include <vector>

// The part of canary analysis that looks for silent failures (invariant I44). Work passes once it has
// moved on a canary. Work that is stuck (cluster/progress.h) is only a suspicion, which
// actions/canary/stuck_work.h tests against an old server.
namespace canary {

// Subject: Work::path. An application can hang by itself, so this never causes a rollback.
extern const findings::Kind kWorkStuck;

// Builds a kWorkStuck finding for work that has a backlog.
findings::Finding describe_stuck(const cluster::Work& work);

// A point of the run that it passes only once all work has moved, or is idle or stuck.
struct Checkpoint {
  base::Time since;             // only later moves count
  bool is_last_chance = false;  // no later checkpoint can compare with an old server
  bool can_compare = true;      // an old server remains
};

// No I/O. Not thread-safe.
class WorkAnalysis {
 public:
  void set_canaries(ChangeTimes canaries) { canaries_ = std::move(canaries); }

  // Replaces the JetStream work with the latest result of FlowTracker::work().
  void observe(std::vector<cluster::Work> work);

  void add_connections(const clients::Connections& all, base::Time time);

  // Returns nullptr if the work has ended or has no leader. Like the pointers below, the result is valid
  // until the next observe() or add_connections().
  const cluster::Work* find(const std::string& key) const;

  // Returns the work for which the checkpoint still has to wait at `now`.
  std::vector<const cluster::Work*> awaited(const Checkpoint& checkpoint, base::Time now) const;

  // Returns the stuck work that is not excused.
  std::vector<const cluster::Work*> stuck() const;

  // Treats the work as stuck for reasons of its own, until it moves again.
  void excuse(const std::string& key);

  // Returns whether something other than the update probably explains the backlog: it began under an old
  // leader, a client has exited, or another MQTT session works on the same servers. Silence alone is no
  // proof of a backlog either.
  bool has_other_explanation(const cluster::Work& work) const;

  // Returns the keys of the consumers and copies that an old server leads, and that have not passed. The
  // first of each type and account come first.
  std::vector<std::string> untested() const;

  bool has_jetstream_work() const { return !jetstream_.empty(); }

  // Returns the applications whose work has moved on a canary, by cluster::application_name().
  std::set<std::string> passed_applications() const;

  // Returns the applications that may use a consumer that has not passed. No other traffic passes them.
  std::set<std::string> doubted_applications() const;

  struct Coverage {
    std::size_t consumers = 0;  // that have passed
    std::size_t subscriptions = 0;
    std::vector<std::string> uncovered = {};  // "consumer APP/ORDERS/WORKER"
  };

  Coverage coverage() const;

  const ClientTraffic& traffic() const { return traffic_; }

 private:
  struct Item {
    cluster::Work work;
    bool has_passed = false;
    // These two last until the work moves again.
    bool is_excused = false;
    bool has_waited_on_old_server = false;

    bool is_covered() const;
  };

  using Items = std::map<std::string, Item>;  // by key

  void update(Items& items, std::vector<cluster::Work> work);
  std::vector<const Item*> all() const;
  bool has_working_neighbor(const cluster::Work& session) const;

  ChangeTimes canaries_;
  ClientTraffic traffic_;
  Items jetstream_;
  Items subscriptions_;
  Items absent_;  // such as during an election or a reconnect
};

}  // namespace canary
