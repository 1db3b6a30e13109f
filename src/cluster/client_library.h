// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nats/monitoring.h"

#include <map>
#include <string>
#include <string_view>
#include <vector>

// Lame duck support of client libraries, by the `lang` and `version` of a connection in /connz.
//
// No official library disconnects by itself on a lame duck notification; at most it notifies the
// application (ADR-5). Support means that the application can react, not that it does.
namespace cluster {

// Name prefix of the traffic probe's clients, which distinguishes them from those of applications.
inline constexpr std::string_view kProbeName = "natsctl probe";
// Name of those that do not change servers by themselves.
inline constexpr const char* kPlainProbeName = "natsctl probe, plain";

enum class LameDuckSupport {
  unsupported,  // this release cannot notify its application
  supported,    // it can; whether the application registered a callback is not visible from outside
  unknown,      // library or version is not in the table
};

LameDuckSupport lame_duck_support(const std::string& lang, const std::string& version);

// Returns whether the client's library is known to connect to servers discovered by gossip, unless
// the application disables it. MQTT has no gossip.
bool follows_gossip(const nats::ConnInfo& client);

// Number of clients with one version of a library.
struct LibraryCount {
  std::string lang;
  std::string version;
  int clients = 0;
  LameDuckSupport lame_duck_support = LameDuckSupport::unknown;

  std::string name() const;  // "go 1.31.0"; "unnamed library"
};

// Counts clients by library and version, in descending order. Excludes natsctl's own connections.
std::vector<LibraryCount> count_libraries(const std::vector<nats::ConnInfo>& clients);

// Returns whether this is a natsctl connection that changes servers by itself: the system account
// client, or a handover subscriber or publisher of the probe. The probe's plain subscribers behave
// like ordinary clients.
bool is_handover_client(const nats::ConnInfo& client);

// Returns whether this is any connection of natsctl.
bool is_natsctl_client(const nats::ConnInfo& client);

}  // namespace cluster
