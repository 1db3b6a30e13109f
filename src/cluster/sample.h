// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "base/units.h"
#include "nats/jetstream.h"
#include "nats/links.h"
#include "nats/monitoring.h"
#include "plan/cluster_view.h"

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

// Point-in-time monitoring data for a node. Fields are left empty when data is unavailable, and
// missing data never counts as healthy.
namespace cluster {

// A node's complete /jsz response, assembled from all pages. Its accounts have the unique names that
// AccountNames gives them.
struct JetStreamSample {
  base::Time requested;                       // when the first request was sent
  base::Time taken;                           // when the last page arrived
  nats::Jsz jsz;                              // sorted by sort_by_name()
  std::optional<nats::Healthz> healthz = {};  // fetched immediately before /jsz
  // R1 streams that are being written to and have served direct gets, as "ACCOUNT/STREAM".
  std::set<std::string> directly_read = {};
};

// Values from an earlier poll of the same process, for conditions that look at changes over time.
struct EarlierSample {
  base::Time taken;
  bool healthy = false;
  std::uint64_t newest_route = 0;  // route ID (rid); IDs are assigned in ascending order
};

// A summary of a server's client connections. Its size is limited, because a cluster may have a
// very large number of clients.
struct Clients {
  std::int64_t total = 0;
  std::int64_t probe_clients = 0;        // listed connections that belong to natsctl's probe
  std::vector<nats::ConnInfo> first{};   // the first few non-probe connections
  std::set<std::string> applications{};  // application_name() of each listed connection
  std::set<std::string> instances{};     // instance_name() of each
  plan::Failover failover = plan::Failover::immediate;  // the worst among the listed connections
};

// Authentication outcomes of a server's most recently closed connections. See client_library.h for
// how applications and instances are named.
struct AuthResults {
  std::set<std::string> accepted{};               // application names
  std::map<std::string, std::string> rejected{};  // instance name -> application name
  std::vector<base::WallTime>
      exits{};  // when clients disconnected after receiving messages for a few seconds
};

// How far the first request of a poll got.
enum class Contact {
  answered,
  port_closed,  // the server is not running
  silent,       // the request was sent, but no response came
  no_access,    // natsctl could not send it: a tunnel, the network or a login has failed
};

struct RouteSample {
  base::Time taken;
  nats::RoutePeers routez;
};

struct Sample {
  std::string node;
  base::Time taken = {};   // when /varz, the first request of a poll, responded or failed
  std::string error = {};  // why data is missing, e.g. the obstacle to access; otherwise empty
  Contact contact = Contact::silent;
  std::optional<nats::Varz> varz = {};
  std::optional<Clients> clients = {};
  std::optional<nats::RoutePeers> routez = {};
  std::optional<AuthResults> auth_results = {};
  std::optional<nats::Healthz> healthz = {};
  std::optional<nats::Gatewayz> gatewayz = {};  // only for nodes with gateways
  std::optional<nats::Leafz> leafz = {};  // only for nodes that accept or create leaf connections

  // The latest complete /jsz response from this process; null without JetStream. It may come from
  // an earlier poll, because large responses are refreshed only every `jetstream_interval`.
  std::shared_ptr<const JetStreamSample> jetstream = {};
  std::shared_ptr<const JetStreamSample> jetstream_before = {};  // the previous response
  // Older /jsz responses, newest first, spaced further apart as they age. They are kept because
  // servers are polled at different rates, so one server's state must be compared with earlier
  // states of the others.
  std::vector<std::shared_ptr<const JetStreamSample>> jetstream_earlier = {};
  base::nanoseconds jetstream_interval{};
  // The first /jsz response after this server process became healthy. It shows what data the server
  // recovered at startup.
  std::shared_ptr<const JetStreamSample> jetstream_first = {};

  std::optional<EarlierSample> previous_poll = {};  // at most a few seconds old
  // The routes of this process a few seconds ago, or at its first poll if that is more recent.
  std::shared_ptr<const RouteSample> earlier_routes = {};
  base::nanoseconds without_meta_leader{};  // for how long natsctl has seen it report none

  bool is_port_closed() const { return contact == Contact::port_closed; }
};

// Returns whether JetStream is configured on the server, even if currently disabled. Uses /varz,
// because /jsz can report "disabled" in lame duck mode and after a peer removal.
bool has_jetstream(const Sample& sample);

// Returns the meta group if this server reports itself as the meta leader, or nullptr otherwise.
const nats::MetaCluster* led_meta_group(const Sample& sample);

// Returns the server's JetStream domain, or an empty string for the default domain. All servers in
// a domain share one meta group, even across a supercluster. A leaf node usually has its own
// domain.
std::string domain_of(const Sample& sample);

// Returns whether the server is part of a cluster. Standalone servers have no Raft groups.
bool is_clustered(const Sample& sample);

bool has_gateways(const Sample& sample);
bool has_leafs(const Sample& sample);

class RaftGroupCache;
class RemovalLog;

// The latest sample of every polled node.
struct Snapshot {
  std::map<std::string, Sample> nodes;
  // Shared by all snapshots of one poller; may be null. See shared_raft_groups().
  std::shared_ptr<RaftGroupCache> cache = {};
  // The requests that have removed data, as far as a run observes them; may be null.
  std::shared_ptr<const RemovalLog> removals = {};

  const Sample* find(const std::string& node) const {
    const auto at = nodes.find(node);
    return at == nodes.end() ? nullptr : &at->second;
  }
};

// Where a stream or consumer keeps its data.
enum class Storage {
  replicated,  // on several servers
  one_disk,
  one_memory,
};

// Point-in-time JetStream state as reported by the Raft leaders, used as the reference for
// detecting data loss. Keys are "ACCOUNT/STREAM" and "ACCOUNT/STREAM/CONSUMER". Omits
// consumers that clients recreate; see RaftGroupView::may_be_recreated().
struct StreamBaseline {
  std::uint64_t messages = 0;
  std::uint64_t first_seq = 0;
  std::uint64_t last_seq = 0;
  base::WallTime last_time{};  // timestamp of the last message; the epoch if there is none
  // The number of messages that were still stored after being delivered. If the replicas differ,
  // this is the highest count.
  std::uint64_t delivered = 0;
  base::WallTime created{};  // when the stream was created
  Storage storage = Storage::replicated;
  std::string standalone = {};  // the hosting server, if it is not in a meta group
  std::uint64_t bytes = 0;
  base::WallTime first_time{};         // timestamp of the first message, or the epoch
  bool has_expiring_consumer = false;  // a consumer is deleted when inactive
  bool may_have_dead_letters = false;  // may retain messages that reached max_deliver
  // The number of messages removed since the run started that limits and acks do not clearly
  // explain. This field and the next are set only by make_later_baseline().
  std::uint64_t removed = 0;
  bool is_in_doubt = false;  // the replicas are not known to be equal
  std::string leader = {};

  bool operator==(const StreamBaseline&) const = default;
};

struct ConsumerBaseline {
  std::uint64_t ack_floor = 0;     // stream sequence
  std::uint64_t acknowledged = 0;  // the ack floor as a consumer sequence
  base::WallTime created{};
  Storage storage = Storage::replicated;
  bool expires = false;  // the server deletes the consumer after a period of inactivity

  bool operator==(const ConsumerBaseline&) const = default;
};

struct JetStreamBaseline {
  // When the baseline was taken, according to the server's clock. A stream or consumer created
  // after this time is treated as new, even if the baseline has one with the same name.
  base::WallTime taken{};
  std::map<std::string, std::string> peers = {};  // meta group peers: ID -> name
  // In operator mode, the names that the keys use for the accounts, by ID. See AccountNames.
  std::map<std::string, std::string> accounts = {};
  std::map<std::string, StreamBaseline> streams = {};
  std::map<std::string, ConsumerBaseline> consumers = {};
  // Mirrors and sources that were in contact with their origin; see source_name().
  std::set<std::string> followed = {};
  // The number of JetStream API requests served, by server ID. This field and the next are set only
  // by make_later_baseline().
  std::map<std::string, std::uint64_t> requests = {};
  bool has_clients = false;  // also true if leaf nodes or gateways may have clients

  bool operator==(const JetStreamBaseline&) const = default;
};

// A node's state before natsctl changes it, used as the reference for conditions such as a new
// server ID. It is journaled before the first change, so that it survives a natsctl restart.
struct NodeBaseline {
  std::string server_id = {};
  std::string version = {};
  std::string system_account = {};
  int clients = 0;
  std::uint64_t server_pid = 0;
  base::nanoseconds up{};  // uptime of the server
  bool has_jetstream = false;
  std::set<std::string> gateways = {};  // clusters connected through a gateway
  bool is_leaf_of_member = false;       // was connected to another plan node as a leaf node
  std::set<std::string> accepted_applications = {};  // applications that had authenticated
  std::set<std::string> rejected_instances = {};     // rejected, and connected to no server
  // Cluster-wide JetStream state immediately before the node was changed.
  std::optional<JetStreamBaseline> jetstream = {};
  // Cluster-wide JetStream state immediately before the server was stopped. It is kept until a
  // health gate has compared it with the state after the restart.
  std::optional<JetStreamBaseline> at_stop = {};
  // Paths of the lost streams and consumers that caused the run to stop. This field is filled in
  // from the run's result and is not saved in the journal with the other fields.
  std::set<std::string> lost = {};
  base::WallTime config_loaded{};  // changes with each start and reload

  bool operator==(const NodeBaseline&) const = default;
};

// The state of each node before natsctl changed it, keyed by node name. The special key
// kWholeCluster holds only the cluster-wide JetStream state from the start of the run.
using Baseline = std::map<std::string, NodeBaseline>;
inline constexpr const char* kWholeCluster = "";

}  // namespace cluster
