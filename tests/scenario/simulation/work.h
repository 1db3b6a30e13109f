// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nats/monitoring.h"
#include "tests/support/fake_jetstream.h"

#include <map>
#include <string>

// The work that applications get done, and the defects that stop it without an error.
namespace simulation {

class World;
struct Client;

// The application behind the consumers of a stream.
struct Worker {
  bool acks = true;
  base::nanoseconds pause{};  // after each change of the leader, in which it has no pull request
  std::string leader = {};
  base::Time paused_until{};
  bool owes_acks = false;
};

struct Work {
  std::map<std::string, Worker> workers;                                  // by stream
  std::map<std::uint64_t, std::int64_t> sent;                             // by connection ID
  std::map<std::uint64_t, std::map<std::string, std::int64_t>> received;  // and by subject
};

// Passes the stream's new messages to its consumers, and to the streams that copy it.
void deliver(World& world, support::FakeStream& stream);

// Returns whether the consumer's leader holds a pull request.
bool is_pulling(const World& world,
                const support::FakeStream& stream,
                const support::FakeConsumer& consumer);

// Sends a core message. A queue group gets it once, on the publisher's server if it has a member there.
void publish_core(World& world, const Client& publisher, const std::string& subject);

// Adds the message counts to a connection in /connz.
void describe_work(const World& world, nats::ConnInfo& connection);

}  // namespace simulation
