// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nats/monitoring.h"
#include "plan/cluster_view.h"

#include <string>
#include <string_view>

// Classifies clients by their /connz entries. No I/O.
namespace cluster {

// Connection name prefix of the clients that send and receive natsctl's test traffic. It
// distinguishes them from application clients.
inline constexpr std::string_view kProbeName = "natsctl probe";
// Connection name of the test subscribers that natsctl uses to mimic ordinary clients, which
// reconnect only after losing their connection.
inline constexpr const char* kPlainProbeName = "natsctl probe, plain";
// Connection name used for credential checks and JetStream API requests.
inline constexpr const char* kRequestClientName = "natsctl requests";
// Name of the connection to the system account.
inline constexpr const char* kSystemClientName = "natsctl system";

// Returns whether the client's library is known to connect by default to the servers that the
// cluster advertises (gossip). Returns false for MQTT clients, because MQTT has no server
// discovery.
bool follows_gossip(const nats::ConnInfo& client);

// Returns whether the client library is known to resend its pull requests after a reconnect.
// nats.go 1.54 and nats.js 3.4 do; nats-py 2.15 and nats.java 2.26 do not.
bool pulls_after_reconnect(const nats::ConnInfo& client);

// Returns whether the client may be pulling with a library that requests the consumer's info after a
// reconnect, and sleeps for 15 to 45 s if that fails. Needs ConnInfo::subscriptions_list.
// Source: nats.js 3.4, jetstream/src/consumer.ts, resetPendingWithInfo.
bool sleeps_if_consumer_is_offline(const nats::ConnInfo& client);

// Returns whether the client library shuffles its server list before each reconnect, in which case
// it may reconnect to the same server.
bool shuffles_servers(const nats::ConnInfo& client);

// Predicts the client's failover from the defaults of its library.
plan::Failover failover_of(const nats::ConnInfo& client);

// Returns whether this is a natsctl connection that switches servers on its own before its current
// server shuts down. The system account client and the clients that send and receive test traffic
// do this, except for the test subscribers that mimic ordinary clients.
bool is_handover_client(const nats::ConnInfo& client);

// Returns whether natsctl opened this connection.
bool is_natsctl_client(const nats::ConnInfo& client);

bool is_leaf_node(const nats::ConnInfo& client);

// Returns whether the client tried to authenticate. Health checks and port scans never do, although
// the server may still close their connections with an authentication failure.
bool has_attempted_auth(const nats::ConnInfo& client);

// Returns whether the server closed the connection because it rejected the client's credentials.
bool is_rejected(const nats::ConnInfo& closed);

// Returns the name shared by all instances of an application: "orders-*" for the connection
// "orders-7d9f8b6c5-xkqzp", or "unnamed@10.0.0.7" for an unnamed connection. The "*" replaces
// everything from the first word that looks generated. The leading word is always kept.
std::string application_name(const nats::ConnInfo& client);

// Returns a display name for one client, such as "orders-17 (10.0.0.7)" or "unnamed (10.0.0.7)".
// The user name is omitted because it may be a secret token.
std::string instance_name(const nats::ConnInfo& client);

// Returns whether a subscription is the inbox of a consumer, such as "_INBOX.NUID.1". The inbox for
// responses ends with a wildcard.
bool is_pull_inbox(const std::string& subject);

}  // namespace cluster
