// SPDX-License-Identifier: Apache-2.0
#include "tests/support/fake_jetstream.h"

#include <algorithm>
#include <stdexcept>

namespace support {

namespace {

using nats::RaftPeer;

// Returns the peers as reported by a leader, or by a follower, which has no data of other
// followers.
std::vector<RaftPeer> peers_of(const std::vector<std::string>& all,
                               const std::string& self,
                               const std::string& leader) {
  std::vector<RaftPeer> peers;
  for (const auto& name : all) {
    if (name == self) continue;
    RaftPeer peer{.name = name};
    peer.current = self == leader || name == leader;
    peer.active = peer.current ? std::chrono::milliseconds(300) : base::nanoseconds{};
    peers.push_back(peer);
  }
  return peers;
}

nats::ConsumerDetail consumer_of(const FakeStream& stream,
                                 const FakeConsumer& consumer,
                                 const std::string& node) {
  const auto leader = consumer.leader.empty() ? stream.leader : consumer.leader;
  nats::ConsumerDetail detail;
  detail.stream_name = stream.name;
  detail.name = consumer.name;
  detail.created = consumer.created;
  detail.config = {.durable_name = consumer.name,
                   .num_replicas = consumer.replicas,
                   .mem_storage = consumer.in_memory};
  detail.delivered = {.consumer_seq = consumer.delivered, .stream_seq = consumer.delivered};
  detail.ack_floor = {.consumer_seq = consumer.ack_floor, .stream_seq = consumer.ack_floor};
  detail.num_ack_pending = consumer.delivered - consumer.ack_floor;
  detail.cluster = nats::RaftGroup{.leader = leader};
  if (consumer.replicas != 1) detail.cluster->replicas = peers_of(stream.copies, node, leader);
  return detail;
}

nats::StreamDetail stream_of(const FakeStream& stream, const std::string& node) {
  nats::StreamDetail detail;
  detail.name = stream.name;
  detail.created = stream.created;
  detail.sources = stream.sources;
  detail.config = stream.settings;
  detail.config.retention = stream.retention;
  detail.config.storage = stream.storage;
  detail.config.num_replicas = stream.replicas;
  const auto behind = stream.ends_at.find(node);
  const auto missing = behind == stream.ends_at.end() ? 0 : stream.last - behind->second;
  detail.state = {.messages = stream.messages - missing,
                  .first_seq = stream.first,
                  .last_seq = stream.last - missing};
  detail.cluster = nats::RaftGroup{.leader = stream.leader};
  detail.cluster->replicas = peers_of(stream.copies, node, stream.leader);
  for (const auto& consumer : stream.consumers) {
    const bool here = consumer.replicas != 1 || consumer.leader == node;
    if (here) detail.consumer_detail.push_back(consumer_of(stream, consumer, node));
  }
  return detail;
}

RaftPeer& find(std::vector<RaftPeer>& peers, const std::string& name) {
  for (auto& peer : peers) {
    if (peer.name == name) return peer;
  }
  throw std::logic_error("there is no peer " + name);
}

}  // namespace

nats::Jsz FakeJetStream::reported_by(const std::string& node) const {
  nats::Jsz jsz;
  jsz.now = now;
  jsz.meta_cluster = nats::MetaCluster{.name = "demo", .leader = meta_leader};
  jsz.meta_cluster->cluster_size = static_cast<int>(peers.size());
  if (node == meta_leader) jsz.meta_cluster->replicas = peers_of(peers, node, meta_leader);
  nats::AccountDetail account{.name = "APP", .id = "APP"};
  for (const auto& stream : streams) {
    if (std::find(stream.copies.begin(), stream.copies.end(), node) != stream.copies.end())
      account.stream_detail.push_back(stream_of(stream, node));
  }
  jsz.account_details.push_back(std::move(account));
  return jsz;
}

void FakeJetStream::show(FakeCluster& cluster,
                         const std::function<void(const std::string&, nats::Jsz&)>& then) {
  for (const auto& node : servers) {
    auto jsz = reported_by(node);
    if (then) then(node, jsz);
    cluster.change(node, [&](auto& server) {
      server.jsz_before = server.jsz ? server.jsz : jsz;
      server.jsz = jsz;
    });
  }
}

RaftPeer& meta_peer(nats::Jsz& jsz, const std::string& name) {
  return find(jsz.meta_cluster->replicas, name);
}

RaftPeer& stream_peer(nats::Jsz& jsz, const std::string& stream, const std::string& name) {
  for (auto& detail : jsz.account_details.at(0).stream_detail) {
    if (detail.name == stream) return find(detail.cluster->replicas, name);
  }
  throw std::logic_error("there is no stream " + stream);
}

}  // namespace support
