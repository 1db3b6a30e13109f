// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "checks/config_checks.h"
#include "cluster/io/poller.h"
#include "cluster/sample.h"
#include "config/read_config.h"
#include "config/server_config.h"
#include "manifests/workload.h"
#include "platform/executor.h"
#include "rehearsal/jetstream_contents.h"

#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <vector>

// The cluster state that a rehearsal is based on. It is read either from the running servers or
// from a snapshot file, which requires no cluster access.
namespace rehearsal {

struct NodeSnapshot {
  std::string name = {};
  config::ServerConfig config = {};
  // PEM certificates referenced by the config, keyed by path.
  std::map<std::string, std::string> certificates = {};
  // Monitoring responses, keyed by endpoint: "varz", "routez", "jsz".
  std::map<std::string, base::Json> monitoring = {};
  // The operating system, CPU architecture and free disk space of the server's host. Empty or zero
  // if unknown.
  std::string os = {};
  std::string arch = {};
  std::uint64_t free_bytes = 0;
  // The config that the rehearsal changes to (--config). Not part of a snapshot file.
  std::optional<config::ServerConfig> next_config = {};

  std::string version() const;  // running server version; empty if unknown
};

struct ClusterSnapshot {
  std::string natsctl = {};  // natsctl version that wrote the snapshot
  base::WallTime taken = {};
  std::vector<NodeSnapshot> nodes = {};
  std::vector<StreamModel> streams = {};
  // See summarize_clients(). They are not kept by server, because a client may move to any of them.
  std::map<std::string, std::vector<nats::ConnInfo>> clients = {};  // by cluster name
  checks::ActiveStreams active_streams = {};
  bool are_clients_known = true;  // false for an old snapshot file, which has neither of the two
  // What discovery would find, for a short plan: the nodes, the place of the temporary node, the
  // drain settings and the running version. Never has commands, credentials or binaries.
  std::optional<plan::Plan> plan = {};
  std::optional<manifests::Workload> workload = {};  // on Kubernetes; absent in format 1

  const NodeSnapshot* find(const std::string& node) const;
};

// Takes a snapshot of the running cluster without modifying it. The result includes any secrets in
// the server configs; to_text() removes them.
base::Result<ClusterSnapshot> read_cluster(const plan::Plan& plan,
                                           const cluster::Poller& poller,
                                           const cluster::Snapshot& now,
                                           platform::Executors& executors);

// Serializes a snapshot as JSON in a stable order, so that it diffs well in version control. Omits
// secrets, messages and volatile values such as uptimes.
std::string to_text(const ClusterSnapshot& snapshot);

// Reads a snapshot file. Fails if the file is invalid or was written by a newer natsctl.
base::Result<ClusterSnapshot> read_snapshot(const std::filesystem::path& file);

// Converts the monitoring responses saved in `snapshot` into the form that polling a live cluster
// returns.
cluster::Snapshot monitoring_of(const ClusterSnapshot& snapshot);

}  // namespace rehearsal
