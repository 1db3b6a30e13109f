// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nats/monitoring.h"

#include <string>
#include <string_view>

// What a connection in /connz shows about its client. Pure.
namespace cluster {

// Name prefix of the traffic probe's clients, which distinguishes them from those of applications.
inline constexpr std::string_view kProbeName = "natsctl probe";
// Name of those that do not change servers by themselves.
inline constexpr const char* kPlainProbeName = "natsctl probe, plain";
// Name of the connections that try a login, and of those to the JetStream API.
inline constexpr const char* kRequestClientName = "natsctl requests";
// Name of the connection to the system account.
inline constexpr const char* kSystemClientName = "natsctl system";

// Returns whether the client's library is known to connect to servers discovered by gossip, unless
// the application disables it. MQTT has no gossip.
bool follows_gossip(const nats::ConnInfo& client);

// Returns whether the library is known to repeat its pull requests after a reconnect. nats.go 1.54 and nats.js 3.4 do,
// while nats-py 2.15 and nats.java 2.26 do not.
bool pulls_after_reconnect(const nats::ConnInfo& client);

// Returns whether the library shuffles its servers before each reconnect, and so may return to the same one by chance.
bool shuffles_servers(const nats::ConnInfo& client);

// Returns whether this is a natsctl connection that changes servers by itself: the system account
// client, or a handover subscriber or publisher of the probe. The probe's plain subscribers behave
// like ordinary clients.
bool is_handover_client(const nats::ConnInfo& client);

// Returns whether this is any connection of natsctl.
bool is_natsctl_client(const nats::ConnInfo& client);

bool is_leaf_node(const nats::ConnInfo& client);

// Returns false for health checks and port scans, which open a connection and never log in. A
// server may close them with an authentication failure all the same.
bool has_tried_login(const nats::ConnInfo& client);

// Returns whether the server has closed the connection because it rejected the client's login.
bool is_rejected(const nats::ConnInfo& closed);

// Returns the name that the instances of an application share: "orders-*" for the connection
// "orders-7d9f8b6c5-xkqzp", and "unnamed@10.0.0.7" for one without a name. The "*" replaces the
// first word that looks generated, and all that follows. The first word of the name is kept.
std::string application_name(const nats::ConnInfo& client);

// Returns "orders-17 (10.0.0.7)" or "unnamed (10.0.0.7)". It omits the user, which may be a token.
std::string instance_name(const nats::ConnInfo& client);

}  // namespace cluster
