// SPDX-License-Identifier: Apache-2.0
#include "cluster/client_library.h"

#include <algorithm>
#include <array>

#include <fmt/core.h>

namespace cluster {

namespace {

constexpr std::string_view kWordSeparators = "-_.:/@# ";
constexpr std::string_view kDecimalDigits = "0123456789";
// Kubernetes ends a generated name with five digits or consonants.
constexpr std::string_view kPodConsonants = "bcdfghjklmnpqrstvwxz";
constexpr std::size_t kMinGeneratedLength = 5;

bool looks_generated(std::string_view word) {
  const auto has_only = [&](std::string_view characters) {
    return word.find_first_not_of(characters) == std::string::npos;
  };
  if (word.find_first_of(kDecimalDigits) == std::string::npos)
    return word.size() == kMinGeneratedLength && has_only(kPodConsonants);
  return word.size() >= kMinGeneratedLength || has_only(kDecimalDigits);
}

}  // namespace

bool follows_gossip(const nats::ConnInfo& client) {
  constexpr auto kLibraries = std::to_array<std::string_view>({".NET",
                                                               "C",
                                                               "csharp",
                                                               "go",
                                                               "java",
                                                               "nats.deno",
                                                               "nats.js",
                                                               "nats.transport-node",
                                                               "nats.transport-ws",
                                                               "nats.ws",
                                                               "python3",
                                                               "ruby",
                                                               "rust"});
  return client.type != "mqtt" && std::ranges::contains(kLibraries, client.lang);
}

bool pulls_after_reconnect(const nats::ConnInfo& client) {
  return client.lang == "go" || client.lang.starts_with("nats.");  // the transports of nats.js
}

bool sleeps_if_consumer_is_offline(const nats::ConnInfo& client) {
  return client.lang.starts_with("nats.") &&
         std::ranges::any_of(client.subscriptions_list, is_pull_inbox);
}

bool shuffles_servers(const nats::ConnInfo& client) {
  return client.lang == "python3";
}

// The JavaScript clients try the same server once before the next one.
plan::Failover failover_of(const nats::ConnInfo& client) {
  using enum plan::Failover;
  if (!follows_gossip(client)) return unknown;
  return shuffles_servers(client) || client.lang.starts_with("nats.") ? after_retry : immediate;
}

bool is_handover_client(const nats::ConnInfo& client) {
  return client.name == kSystemClientName ||
         (client.name.starts_with(kProbeName) && client.name != kPlainProbeName);
}

bool is_natsctl_client(const nats::ConnInfo& client) {
  // A port check sends nothing. In a Pod, it comes from loopback and stays connected for a second.
  const bool is_port_check = (client.ip == "127.0.0.1" || client.ip == "::1") &&
                             client.last_activity == client.start && !has_attempted_auth(client);
  return is_port_check || client.name == kSystemClientName || client.name == kRequestClientName ||
         client.name.starts_with(kProbeName);
}

bool is_leaf_node(const nats::ConnInfo& client) {
  return client.kind == "Leafnode";
}

bool has_attempted_auth(const nats::ConnInfo& client) {
  return !client.name.empty() || !client.lang.empty() || !client.authorized_user.empty() ||
         client.subscriptions > 0 || client.in_msgs > 0;
}

// Source: nats-server server/monitor.go, ClosedState.String
bool is_rejected(const nats::ConnInfo& closed) {
  return closed.reason == "Authentication Failure" && has_attempted_auth(closed);
}

std::string application_name(const nats::ConnInfo& client) {
  const auto& name = client.name;
  if (name.empty()) return "unnamed@" + client.ip;
  for (auto at = name.find_first_of(kWordSeparators); at != std::string::npos;) {
    const auto begin = at + 1;
    at = name.find_first_of(kWordSeparators, begin);
    if (looks_generated(std::string_view(name).substr(begin, at - begin)))
      return name.substr(0, begin) + "*";
  }
  return name;
}

std::string instance_name(const nats::ConnInfo& client) {
  const auto name = client.name.empty() ? "unnamed" : client.name;
  return client.ip.empty() ? name : fmt::format("{} ({})", name, client.ip);
}

bool is_pull_inbox(const std::string& subject) {
  return subject.starts_with("_INBOX") && !subject.ends_with('*');
}

}  // namespace cluster
