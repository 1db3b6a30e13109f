// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "cluster/io/poller.h"
#include "cluster/sample.h"
#include "config/read_config.h"
#include "config/server_config.h"
#include "platform/executor.h"
#include "rehearsal/jetstream_contents.h"

#include <filesystem>
#include <map>
#include <string>
#include <vector>

// What a rehearsal needs to know about a cluster: read from its nodes, or from a file that needs no
// access to them.
namespace rehearsal {

struct NodeSnapshot {
  std::string name = {};
  config::ServerConfig config = {};
  // The certificates that the config names, as PEM, by path.
  std::map<std::string, std::string> certificates = {};
  // Responses of the monitoring endpoints, by endpoint: "varz", "routez", "jsz".
  std::map<std::string, base::Json> monitoring = {};
  // Platform and free disk space of its host; empty if unknown.
  std::string os = {};
  std::string arch = {};
  std::uint64_t free_bytes = 0;

  std::string version() const;  // of the running server; empty if unknown
};

struct ClusterSnapshot {
  std::string natsctl = {};  // version of natsctl that wrote it
  base::WallTime taken = {};
  std::vector<NodeSnapshot> nodes = {};
  std::vector<StreamModel> streams = {};

  const NodeSnapshot* find(const std::string& node) const;
};

// Reads everything from the running cluster. The result contains the secrets of the configs.
// Read-only.
base::Result<ClusterSnapshot> read_cluster(const plan::Plan& plan,
                                           const cluster::Poller& poller,
                                           const cluster::Snapshot& now,
                                           platform::Executors& executors);

// The file format: JSON in a stable order, for comparison in version control. Contains no secrets,
// no messages, and no values that change with every request, such as uptimes.
std::string to_text(const ClusterSnapshot& snapshot);

// Errors name the file, and the remedy if a newer natsctl wrote it.
base::Result<ClusterSnapshot> read_snapshot(const std::filesystem::path& file);

// Returns the monitoring data as if every server had just responded.
cluster::Snapshot monitoring_of(const ClusterSnapshot& snapshot);

}  // namespace rehearsal
