// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/result.h"
#include "cluster/io/poller.h"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

// Reads the configs and sizes of a cluster's streams, and the configs of its durable consumers.
// Messages are never read.
namespace rehearsal {

struct StreamModel {
  // The servers in the stream's JetStream domain. They distinguish streams that have the same name
  // in different domains.
  std::vector<std::string> nodes = {};
  std::string account = {};  // account name, or public key in operator mode
  base::Json config = {};    // as reported by the server
  std::uint64_t messages = 0;
  std::uint64_t bytes = 0;
  std::vector<base::Json> consumers = {};  // configs, ordered by name

  std::string name() const { return config["name"].text(); }

  std::string title() const { return account + "/" + name(); }

  base::Json to_json() const;
  static StreamModel from_json(const base::Json& json);

  bool operator==(const StreamModel&) const = default;
};

// Returns all streams reported by the monitoring endpoints of the JetStream servers, sorted by
// domain, account and name. Does not modify the cluster.
base::Result<std::vector<StreamModel>> read_streams(const cluster::Poller& poller,
                                                    const cluster::Snapshot& now);

// One server's /jsz response, including accounts, streams, consumers and their configs.
struct JetStreamPage {
  std::string server_name;
  std::vector<std::string> nodes;  // all nodes in the server's JetStream domain
  base::Json jsz;
  bool has_gateways = false;
};

// Merges /jsz responses into one entry per stream, using the state reported by the stream leader.
// In a supercluster, each stream's placement names the cluster that it is in, because a server would
// otherwise create the copy in its own. No I/O.
std::vector<StreamModel> merge_streams(const std::vector<JetStreamPage>& pages);

}  // namespace rehearsal
