// SPDX-License-Identifier: Apache-2.0
#include "tests/scenario/simulation/work.h"

#include "tests/scenario/simulation/world.h"

#include <algorithm>

namespace simulation {

namespace {

// A defect "late-NAME" shows only once every member has it.
bool has_defect(const World& world, const std::string& node, const std::string& defect) {
  if (node.empty() || !world.hosts.at(node).server) return false;
  const auto& server = *world.hosts.at(node).server;
  return server.binary.defect == defect || std::ranges::contains(server.config.tags(), defect) ||
         std::ranges::all_of(world.hosts, [&](const auto& entry) {
           const Host& host = entry.second;
           return host.is_temporary ||
                  (host.server && host.server->binary.defect == "late-" + defect);
         });
}

std::string leader_of(const support::FakeStream& stream, const support::FakeConsumer& consumer) {
  return consumer.leader.empty() ? stream.leader : consumer.leader;
}

// The client of an MQTT session subscribes to the name of its consumer.
bool has_stale_session(const World& world, const support::FakeConsumer& consumer) {
  return std::ranges::any_of(world.clients, [&](const Client& client) {
    return std::ranges::contains(client.subjects, consumer.name) &&
           has_defect(world, client.host, "stops-sessions");
  });
}

void copy_to_sources(World& world, const support::FakeStream& origin) {
  for (auto& stream : world.jetstream.streams) {
    if (!std::ranges::contains(stream.sources, origin.name, &nats::SourceInfo::name) ||
        stream.leader.empty() || has_defect(world, stream.leader, "copies-nothing"))
      continue;
    ++stream.messages;
    ++stream.last;
    stream.last_write = world.clock.wall();
  }
}

}  // namespace

bool is_pulling(const World& world,
                const support::FakeStream& stream,
                const support::FakeConsumer& consumer) {
  const auto worker = world.work.workers.find(stream.name);
  return consumer.has_pull_request &&
         !has_defect(world, leader_of(stream, consumer), "ignores-pulls") &&
         (worker == world.work.workers.end() || world.clock.now() >= worker->second.paused_until);
}

// A consumer with a lost ack delivers nothing more.
void deliver(World& world, support::FakeStream& stream) {
  copy_to_sources(world, stream);
  auto& worker = world.work.workers[stream.name];
  if (const auto previous = std::exchange(worker.leader, stream.leader);
      !previous.empty() && previous != stream.leader)
    worker.paused_until = world.clock.now() + worker.pause;
  for (auto& consumer : stream.consumers) {
    const auto leader = leader_of(stream, consumer);
    if (!is_pulling(world, stream, consumer) || has_defect(world, leader, "delivers-nothing") ||
        (consumer.ack_floor != consumer.delivered && !worker.owes_acks))
      continue;
    consumer.delivered = stream.last;
    worker.owes_acks = !worker.acks || has_stale_session(world, consumer) ||
                       has_defect(world, leader, "ignores-acks");
    if (!worker.owes_acks) consumer.ack_floor = consumer.delivered;
  }
}

void publish_core(World& world, const Client& publisher, const std::string& subject) {
  if (publisher.host.empty()) return;
  ++world.work.sent[publisher.connection.cid];
  std::map<std::string, const Client*> members;  // by queue group
  for (const auto& client : world.clients) {
    if (client.host.empty() || !std::ranges::contains(client.subjects, subject)) continue;
    if (client.queue.empty() && !has_defect(world, client.host, "drops-messages"))
      ++world.work.received[client.connection.cid][subject];
    if (!client.queue.empty() && (!members.contains(client.queue) || client.host == publisher.host))
      members[client.queue] = &client;
  }
  for (const auto& [queue, member] : members) {
    if (!has_defect(world, publisher.host, "drops-queue") &&
        !has_defect(world, member->host, "drops-queue"))
      ++world.work.received[member->connection.cid][subject];
  }
}

void describe_work(const World& world, nats::ConnInfo& connection) {
  const auto& work = world.work;
  const auto cid = connection.cid;
  if (work.sent.contains(cid)) connection.in_msgs += work.sent.at(cid);
  if (!work.received.contains(cid)) return;
  connection.last_activity = world.clock.wall();
  for (auto& subscription : connection.subscriptions_list_detail) {
    const auto& received = work.received.at(cid);
    if (!received.contains(subscription.subject)) continue;
    subscription.msgs = received.at(subscription.subject);
    connection.out_msgs += subscription.msgs;
  }
}

}  // namespace simulation
