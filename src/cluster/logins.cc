// SPDX-License-Identifier: Apache-2.0
#include "cluster/logins.h"

#include "cluster/client_library.h"

#include <algorithm>

namespace cluster {

namespace {

// A server lists a connection before it has authenticated it. Source: nats-server server/const.go,
// AUTH_TIMEOUT.
constexpr auto kAuthTimeout = std::chrono::seconds(2);
// A reload closes the connections that it rejects before it updates config_load_time.
constexpr auto kReloadTime = std::chrono::seconds(5);

struct Rejections {
  std::set<std::string> users;
  base::WallTime last = {};
};

}  // namespace

Logins summarize_logins(const nats::Varz& varz, const std::vector<nats::ConnInfo>& connections) {
  Logins logins{.config_loaded = varz.config_load_time};
  const auto loaded = varz.config_load_time;
  std::map<std::string, Rejections> rejections;  // by application
  std::vector<const nats::ConnInfo*> accepted;
  for (const auto& client : connections) {
    if (is_natsctl_client(client) || !has_attempted_auth(client)) continue;
    const auto end = client.stop.value_or(varz.now);
    const bool was_established =
        end - client.start > kAuthTimeout || client.subscriptions > 0 || client.in_msgs > 0;
    if (is_rejected(client)) {
      if (client.start < loaded && !(was_established && end + kReloadTime >= loaded)) continue;
      logins.rejected[instance_name(client)] = application_name(client);
      auto& earlier = rejections[application_name(client)];
      earlier.users.insert(client.authorized_user);
      earlier.last = std::max(earlier.last, end);
    } else if (was_established && end >= loaded && !client.reason.starts_with("Authentication")) {
      accepted.push_back(&client);
    }
  }

  // Two programs may share a name, or have none. A connection of another user only speaks for the
  // rejected one if it is newer, as after a rotation of the credentials.
  for (const auto* client : accepted) {
    const auto& rejected = rejections[application_name(*client)];
    if (rejected.users.contains(client->authorized_user) || client->start >= rejected.last)
      logins.accepted.insert(application_name(*client));
  }
  return logins;
}

base::Json Logins::to_json() const {
  return base::Json::object(
      {{"config_loaded", base::format_time(config_loaded)},
       {"accepted", std::vector(accepted.begin(), accepted.end())},
       {"connected", std::vector(connected.begin(), connected.end())},
       {"rejected", base::Json(base::Json::Object(rejected.begin(), rejected.end()))}});
}

Logins Logins::from_json(const base::Json& json) {
  Logins logins;
  if (const auto time = base::parse_time(json["config_loaded"].text()))
    logins.config_loaded = *time;
  for (const auto& application : json["accepted"].texts())
    logins.accepted.insert(application);
  for (const auto& instance : json["connected"].texts())
    logins.connected.insert(instance);
  for (const auto& [instance, application] : json["rejected"].fields())
    logins.rejected[instance] = application.text();
  return logins;
}

}  // namespace cluster
