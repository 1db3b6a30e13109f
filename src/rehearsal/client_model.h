// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/result.h"
#include "cluster/poller.h"

#include <array>
#include <cstdint>
#include <string>
#include <vector>

// The clients of a server, as numbers: without names, addresses or subjects.
namespace rehearsal {

// What a client does, judged by its subscriptions; the first that applies.
enum class ClientType {
  queue_member,  // has a queue subscription
  subscriber,    // subscribes to another subject than an inbox
  requester,     // subscribes to inboxes only
  publisher,     // has no subscription
};

inline constexpr std::array kClientTypes = {
    ClientType::queue_member, ClientType::subscriber, ClientType::requester, ClientType::publisher};

const char* key_of(ClientType type);  // in a snapshot file: "queue_members"

struct ClientCounts {
  std::int64_t connections = 0;
  // Received by all of them together: the mean since each has connected, rounded up.
  std::int64_t messages_per_second = 0;

  ClientCounts& operator+=(const ClientCounts& other);
  bool operator==(const ClientCounts&) const = default;
};

struct ClientModel {
  std::array<ClientCounts, kClientTypes.size()> types = {};
  std::int64_t queue_groups = 0;   // with a member on this server
  std::int64_t message_bytes = 0;  // mean payload of the received messages

  ClientCounts& operator[](ClientType type) { return types[static_cast<std::size_t>(type)]; }

  const ClientCounts& operator[](ClientType type) const {
    return types[static_cast<std::size_t>(type)];
  }

  ClientCounts total() const;

  base::Json to_json() const;
  static ClientModel from_json(const base::Json& json);
  bool operator==(const ClientModel&) const = default;
};

// Counts the clients in /connz with subscription details, except natsctl's. `now`: by the server's
// clock. Pure.
ClientModel count_clients(const std::vector<nats::ConnInfo>& clients, base::WallTime now);

// Queries the clients of a node. Read-only.
base::Result<ClientModel> read_clients(const cluster::Poller& poller, const std::string& node);

}  // namespace rehearsal
