// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "base/units.h"
#include "nats/jetstream.h"
#include "nats/links.h"
#include "nats/monitoring.h"

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

// Monitoring data of one node at one time. Unavailable data is absent, and absent data never counts
// as healthy.
namespace cluster {

// A complete /jsz response of a node, assembled from all pages.
struct JetStreamSample {
  base::Time requested;                       // time of the request; no data is older
  base::Time taken;                           // time of the last page's arrival
  nats::Jsz jsz;                              // see sort_by_name()
  std::optional<nats::Healthz> healthz = {};  // directly before the request
  // The streams with one replica that are being written and have answered direct gets, as "ACCOUNT/STREAM".
  std::set<std::string> directly_read = {};
};

// Values of an earlier poll of the same process, for conditions that evaluate changes.
struct EarlierSample {
  base::Time taken;
  bool healthy = false;
  std::uint64_t newest_route = 0;  // its rid; connections are numbered in ascending order
};

// Summary of a server's clients. Bounded, because there may be many clients on many servers.
struct Clients {
  std::int64_t total = 0;
  std::int64_t probe_clients = 0;        // natsctl's own, among the listed connections
  std::vector<nats::ConnInfo> first{};   // the first few of the others
  std::set<std::string> applications{};  // application_name() of the listed ones
};

// The logins among the last connections that a process has closed. See client_library.h for the
// names.
struct Logins {
  std::set<std::string> accepted{};               // applications
  std::map<std::string, std::string> rejected{};  // the application of each instance
  std::vector<base::WallTime>
      exits{};  // of clients that had received messages for some seconds, and closed the connection
};

struct Sample {
  std::string node;
  base::Time taken;      // time of the last response
  std::string error;     // why data is absent: "connection refused"; empty: nothing is
  bool refused = false;  // the monitoring port refuses connections: the server is not running
  std::optional<nats::Varz> varz;
  std::optional<Clients> clients;
  std::optional<nats::RoutePeers> routez;
  std::optional<Logins> logins;
  std::optional<nats::Healthz> healthz;
  std::optional<nats::Gatewayz> gatewayz;  // only for nodes with gateways
  std::optional<nats::Leafz> leafz;  // only for nodes that accept or create leaf node connections

  // Only for nodes with JetStream. The latest complete response of this process, possibly from an
  // earlier poll: large responses are requested less often, at the latest after `jetstream_interval`.
  std::shared_ptr<const JetStreamSample> jetstream;
  std::shared_ptr<const JetStreamSample> jetstream_before;  // the response before that
  // Older responses, newest first, with increasing intervals. Servers are polled at different
  // intervals, so the state of one is compared with earlier states of another.
  std::vector<std::shared_ptr<const JetStreamSample>> jetstream_earlier;
  base::nanoseconds jetstream_interval{};
  // The first response of this process while it was healthy. It shows what the server has recovered.
  std::shared_ptr<const JetStreamSample> jetstream_first;

  std::optional<EarlierSample> previous_poll;  // at most a few seconds old
};

// Returns whether the server has JetStream, enabled or disabled. Uses /varz, which reports it in
// every state, also in lame duck mode and after a peer removal, when /jsz reports "disabled".
bool has_jetstream(const Sample& sample);

// Returns the meta group if this server says that it leads it, and otherwise nullptr.
const nats::MetaCluster* led_meta_group(const Sample& sample);

// Returns the JetStream domain of the server; empty: the default domain. The servers of one domain
// share one meta group, across all clusters of a super-cluster; a leaf node usually has another
// domain.
std::string domain_of(const Sample& sample);

// Returns whether the server is part of a cluster. Standalone servers have no Raft groups.
bool is_clustered(const Sample& sample);

bool has_gateways(const Sample& sample);
bool has_leafs(const Sample& sample);

// The latest sample of every polled node.
struct Snapshot {
  std::map<std::string, Sample> nodes;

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

// JetStream contents at one time, as reported by the leaders of its Raft groups; the reference for
// detecting data loss. Keys are "ACCOUNT > STREAM" and "ACCOUNT > STREAM > CONSUMER". Omits the
// consumers that their clients recreate; see RaftGroupView::may_be_recreated().
struct StreamBaseline {
  std::uint64_t messages = 0;
  std::uint64_t first_seq = 0;
  std::uint64_t last_seq = 0;
  base::WallTime last_time{};  // of the last message; the epoch if there is none
  // The most messages that one replica kept although a consumer had received them.
  std::uint64_t delivered = 0;
  base::WallTime created{};  // see RaftGroupView::created()
  Storage storage = Storage::replicated;
  std::string standalone = {};  // its server, if that is not part of a meta group
  std::uint64_t bytes = 0;
  base::WallTime first_time{};         // of the first message, like last_time
  bool has_expiring_consumer = false;  // see ConsumerBaseline::expires
  bool may_have_dead_letters = false;  // see dead_letters.h
  // The messages removed since the start of the run that limits and acknowledgments do not clearly
  // explain. Only make_later_baseline() sets it, and the next.
  std::uint64_t removed = 0;
  bool is_in_doubt = false;  // its replicas are not known to be equal
  std::string leader = {};

  bool operator==(const StreamBaseline&) const = default;
};

struct ConsumerBaseline {
  std::uint64_t ack_floor = 0;     // as a sequence of the stream
  std::uint64_t acknowledged = 0;  // the same, as a sequence of the consumer
  base::WallTime created{};
  Storage storage = Storage::replicated;
  bool expires = false;  // its server deletes it when it has no client for a while

  bool operator==(const ConsumerBaseline&) const = default;
};

struct JetStreamBaseline {
  // By the clocks of the servers. What was created later is another stream or consumer, even if it
  // has a name of this baseline.
  base::WallTime taken{};
  std::map<std::string, std::string> peers = {};  // of the meta group: names by ID
  std::map<std::string, StreamBaseline> streams = {};
  std::map<std::string, ConsumerBaseline> consumers = {};
  // Mirrors and sources that had contact with their origin; see source_name().
  std::set<std::string> followed = {};
  // The requests to the JetStream API that each process has answered, by server ID. Only in
  // make_later_baseline(), like the next.
  std::map<std::string, std::uint64_t> requests = {};
  bool has_clients = false;  // or leaf nodes or gateways, behind which there may be some

  bool operator==(const JetStreamBaseline&) const = default;
};

// State of a node before its change; the reference for conditions such as a new server ID.
// Journaled before the first change, so that it survives a restart of natsctl.
struct NodeBaseline {
  std::string server_id = {};
  std::string version = {};
  std::string system_account = {};
  int clients = 0;
  std::uint64_t server_pid = 0;
  base::nanoseconds up{};  // uptime of the server
  bool has_jetstream = false;
  std::set<std::string> gateways = {};  // clusters to which it had a gateway connection
  bool is_leaf_of_member = false;       // it had dialed another server of the plan as a leaf node
  std::set<std::string> accepted_applications = {};  // as in Clients and Logins
  std::set<std::string> rejected_instances = {};     // as in Logins
  // Of the cluster, immediately before the node's change.
  std::optional<JetStreamBaseline> jetstream = {};
  // The same directly before its stop, until a gate has compared it with the restarted server.
  std::optional<JetStreamBaseline> at_stop = {};
  // The paths of the streams and consumers for whose loss the run has stopped. They follow from the
  // ending of the run, and are not part of the journaled baseline.
  std::set<std::string> lost = {};
  base::WallTime config_loaded{};  // changes with each start and reload

  bool operator==(const NodeBaseline&) const = default;
};

// Keyed by node. kWholeCluster has only `jetstream`, recorded at the start of the run.
using Baseline = std::map<std::string, NodeBaseline>;
inline constexpr const char* kWholeCluster = "";

}  // namespace cluster
