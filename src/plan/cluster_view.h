// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/units.h"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

// The observed state of the cluster: input of compile() together with plan and playbook.
namespace plan {

// How a server gets to run with its config, for a playbook that applies one.
enum class ConfigLoad { reload, restart, none };

struct NodeView {
  bool reachable = false;
  std::string unreachable_reason = {};  // reason if not reachable, as a sentence
  std::string server_id = {};
  std::string version = {};
  std::string server_name = {};
  std::string cluster = {};
  int clients = 0;
  int remotes = 0;             // number of distinct servers it has routes to
  bool healthy = false;        // /healthz returns 200
  bool meta_leader = false;    // leader of the JetStream meta group
  bool jetstream = false;      // JetStream is enabled
  bool has_template = false;   // its next start takes its settings from a template
  bool advertises = true;      // it advertises the other servers to its clients
  bool operator_mode = false;  // accounts and users are JWTs
  bool access_only = false;    // a temporary node that accepts only natsctl
  std::uint64_t groups = 0;    // streams and consumers with a replica on it
  std::uint64_t streams = 0;   // among these groups
  std::uint64_t stored = 0;    // bytes of these streams
  // What its platform takes to stop and start a server, in addition to the server's own time.
  base::nanoseconds restart_time{};
  std::string machine = {};  // as platform::Facts::machine, if a run needs it
  ConfigLoad config_load = ConfigLoad::reload;

  bool operator==(const NodeView&) const = default;
};

// The additional replicas that keep streams and consumers online during a run.
struct Replication {
  std::size_t streams = 0;
  std::size_t consumers = 0;  // with a replica count of their own
  std::uint64_t disk = 0;     // bytes, total of all servers
  std::uint64_t memory = 0;
  std::vector<std::string> names = {};  // of these streams and consumers

  bool empty() const { return streams + consumers == 0; }

  bool operator==(const Replication&) const = default;
};

// What an unfinished run has left to the run that takes it over.
struct LeftOver {
  std::set<std::string> restarted =
      {};                             // members that need no restart, although their release stays
  std::string node_in_progress = {};  // it has yet to pass the steps after its restart
  bool has_added_replicas = false;

  bool operator==(const LeftOver&) const = default;
};

struct ClusterView {
  // By node name; contains every node of the plan.
  std::map<std::string, NodeView> nodes;
  Replication replication = {};
  std::uint64_t excluded_bytes = 0;  // of the streams on excluded nodes, such as one that leaves
  std::uint64_t stream_bytes = 0;    // of one replica of each stream
  // The replicas that policy.jetstream.verify_content selects, and their total size.
  std::int64_t verified_replicas = 0;
  std::int64_t verified_messages = 0;
  std::uint64_t verified_bytes = 0;
  LeftOver left_over = {};
  // The members' config lets a temporary node take their clients and give natsctl access at once.
  bool can_share_temp_node = true;
  // The route password may change, so that a server with the new config cannot talk to one with the old.
  bool reloads_together = false;
  bool toggles_jetstream = false;  // see playbook::Steps

  bool operator==(const ClusterView&) const = default;
};

}  // namespace plan
