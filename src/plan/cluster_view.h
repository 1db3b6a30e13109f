// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/units.h"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

// The observed state of the cluster. playbook::compile() generates the steps of a run from this
// state, the plan and the playbook.
namespace plan {

// Whether a server needs a reload or a restart to apply its new config.
enum class ConfigLoad { reload, restart, none };

// How a client reaches another server when it is disconnected from one that keeps running. Ordered
// from best to worst.
enum class Failover {
  immediate,
  after_retry,  // it may first reconnect to the same server
  unknown,      // it may know no other server
};

// The nodes whose R1 and R2 streams are left offline, and for how long. See playbook/outage.h.
using ShortOutages = std::map<std::string, std::chrono::seconds>;

struct NodeView {
  bool reachable = false;
  std::string unreachable_reason = {};  // reason if not reachable, as a sentence
  std::string server_id = {};
  std::string version = {};
  std::string server_name = {};
  std::string cluster = {};
  int clients = 0;
  int remotes = 0;             // number of distinct route peers
  bool healthy = false;        // /healthz returns 200
  bool meta_leader = false;    // leader of the JetStream meta group
  bool jetstream = false;      // JetStream is enabled
  bool has_template = false;   // the server is a Pod that is recreated from a template
  bool advertises = true;      // advertises its peers to clients
  bool operator_mode = false;  // accounts and users are JWTs
  bool access_only = false;    // a temporary node that accepts only natsctl
  std::uint64_t groups = 0;    // streams and consumers with a replica on this node
  std::uint64_t streams = 0;   // how many of `groups` are streams
  std::uint64_t stored = 0;    // total size of those streams, in bytes
  std::uint64_t subjects = 0;  // of those streams
  // The platform's overhead for a restart, on top of the server's own shutdown and startup time.
  base::nanoseconds restart_time{};
  // The part of it during which no server runs; nullopt if that has no bound.
  std::optional<base::nanoseconds> downtime = {};
  std::string machine = {};  // the Pod's Kubernetes node; set only when needed
  ConfigLoad config_load = ConfigLoad::reload;
  Failover failover = Failover::immediate;  // the worst among its clients

  bool operator==(const NodeView&) const = default;
};

// The replicas that natsctl adds temporarily, so that streams and consumers stay online while
// servers restart.
struct Replication {
  std::size_t streams = 0;
  std::size_t consumers = 0;  // only consumers with an explicit replica count
  std::uint64_t disk = 0;     // total bytes across all servers
  std::uint64_t memory = 0;
  std::vector<std::string> names = {};  // the streams and consumers to scale up

  bool empty() const { return streams + consumers == 0; }

  bool operator==(const Replication&) const = default;
};

// State that a new run inherits when it takes over from an unfinished run.
struct LeftOver {
  std::set<std::string> restarted = {};  // servers that were already restarted
  std::string node_in_progress = {};     // server whose post-restart steps are still pending
  bool has_added_replicas = false;

  bool operator==(const LeftOver&) const = default;
};

struct ClusterView {
  // The state of every node in the plan, keyed by node name.
  std::map<std::string, NodeView> nodes;
  ShortOutages short_outages = {};  // empty unless estimated; `replication` must agree with it
  Replication replication = {};
  std::uint64_t excluded_bytes = 0;  // stream data on excluded nodes, such as a departing server
  std::uint64_t stream_bytes = 0;    // total stream data, counting one replica each
  // The number of replicas that policy.jetstream.verify_content selects for comparison, and their
  // total message count and size.
  std::int64_t verified_replicas = 0;
  std::int64_t verified_messages = 0;
  std::uint64_t verified_bytes = 0;
  LeftOver left_over = {};
  // Whether the cluster's config allows a single temporary node to serve application clients and
  // also define the extra users that natsctl needs to log in to the cluster's accounts.
  bool can_share_temp_node = true;
  // See config::has_costly_authentication(). Read only in a cluster with many clients.
  bool has_costly_authentication = true;
  // Whether all servers must reload at the same time. This is required if the route password may
  // change, because servers with different passwords cannot connect to each other.
  bool reloads_together = false;
  bool toggles_jetstream = false;  // the run enables or disables JetStream

  bool operator==(const ClusterView&) const = default;

  std::int64_t total_clients() const {
    std::int64_t total = 0;
    for (const auto& [name, node] : nodes)
      total += node.clients;
    return total;
  }
};

}  // namespace plan
