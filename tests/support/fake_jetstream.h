// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nats/jetstream.h"
#include "tests/support/fake_cluster.h"

#include <functional>
#include <map>
#include <string>
#include <vector>

namespace support {

struct FakeConsumer {
  std::string name = "DUR";
  std::string leader = {};  // empty: same as the stream's
  std::uint64_t delivered = 10;
  std::uint64_t ack_floor = 5;
  int replicas = 0;
  bool in_memory = false;
  std::string created = {};
  bool has_pull_request = false;
};

struct FakeStream {
  std::string name = "ORDERS";
  std::vector<std::string> copies = {"A", "B", "D"};
  std::string leader = "A";
  int replicas = 3;
  std::string retention = "limits";
  std::string storage = "file";
  std::uint64_t first = 1;
  std::uint64_t last = 100;
  std::uint64_t messages = 100;
  // Last sequence of replicas that differ from the leader.
  std::map<std::string, std::uint64_t> ends_at = {};
  std::vector<FakeConsumer> consumers = {};
  std::string created = {};
  // The settings other than those above.
  nats::StreamSettings settings = {.max_msgs = -1, .max_bytes = -1, .max_msgs_per_subject = -1};
  std::vector<nats::SourceInfo> sources = {};
  base::WallTime last_write{};
  bool has_publisher = false;
};

// JetStream of a FakeCluster, with all streams in account APP. The test sets the fields; show()
// makes every server report its part like nats-server. `then` can modify the reports.
struct FakeJetStream {
  std::vector<std::string> servers = {"A", "B", "D"};
  std::vector<std::string> peers = {"A", "B", "D"};  // of the meta group
  std::string meta_leader = "A";
  std::vector<FakeStream> streams = {{}};
  base::WallTime now{};

  nats::Jsz reported_by(const std::string& node) const;

  // Updates the current sample; the previous one becomes jsz_before.
  void show(FakeCluster& cluster,
            const std::function<void(const std::string& node, nats::Jsz&)>& then = nullptr);
};

// Returns the peer `name` in the report `jsz`, for the meta group or for a stream.
nats::RaftPeer& meta_peer(nats::Jsz& jsz, const std::string& name);
nats::RaftPeer& stream_peer(nats::Jsz& jsz, const std::string& stream, const std::string& name);

}  // namespace support
