// SPDX-License-Identifier: Apache-2.0
#include "tests/system/faults/inject/stream_watch.h"

#include "base/json.h"
#include "cluster/client_library.h"
#include "net/nats_connection.h"

#include <algorithm>
#include <utility>

namespace faults {

namespace {

constexpr auto kRequestInterval = std::chrono::milliseconds(250);
// Longer gaps between responses are recorded.
constexpr auto kMaxSilence = std::chrono::seconds(1);

// Without a leader, another replica may respond with the stream's state.
bool is_from_leader(const net::Message& response) {
  const auto info = base::Json::parse(response.data);
  return info && (*info)["error"].is_null() && !(*info)["cluster"]["leader"].text().empty();
}

}  // namespace

StreamWatch::StreamWatch(const Sandbox& sandbox) : sandbox_(sandbox) {
  for (const auto& [name, account] : sandbox.accounts) {
    for (const auto& stream : account.streams)
      last_response_[name + "/" + stream] = base::wall_now();
  }
  for (const auto& [name, account] : sandbox.accounts) {
    for (const auto& node : sandbox.plan.nodes)
      clients_.emplace_back(
          [this, &node, name = name](const std::stop_token& stop) { watch(node, name, stop); });
  }
}

verify::Availability StreamWatch::finish() {
  for (const auto& [stream, time] : last_response_)
    record_response(stream);  // ends the outages that are in progress
  record_pong();
  clients_.clear();
  const std::lock_guard lock(mutex_);
  return seen_;
}

void StreamWatch::watch(const plan::Node& node,
                        const std::string& name,
                        const std::stop_token& stop) {
  const auto& account = sandbox_.accounts.at(name);
  const auto inbox = "_INBOX.watch-" + node.name + ".";
  const auto on_response = [this, name, inbox](const net::Message& response) {
    if (is_from_leader(response))
      record_response(name + "/" + response.subject.substr(inbox.size()));
  };

  std::unique_ptr<net::NatsConnection> connection;
  const auto connect = [&](const plan::Node& member) {
    // natsctl does not expect a client with this name to remain until the end of a run.
    auto opened = net::NatsConnection::open({.servers = {net::client_url(member.client)},
                                             .name = std::string(cluster::kRequestClientName),
                                             .auth = account.auth,
                                             .reconnect = net::ConnectSettings::Reconnect::none,
                                             .timeout = kMaxSilence,
                                             .events = {}});
    if (!opened || !(*opened)->subscribe(inbox + "*", {}, on_response)) return false;
    connection = *std::move(opened);
    return true;
  };

  // A client that came straight back would hold up the drain. So it moves to another member, and
  // returns only to a new process.
  const auto members = sandbox_.plan.nodes_of_cluster(sandbox_.plan.cluster_of(node));
  const auto home = static_cast<std::size_t>(std::ranges::find(members, &node) - members.begin());
  auto at = home;
  base::ProcessId visited;
  for (; !stop.stop_requested(); std::this_thread::sleep_for(kRequestInterval)) {
    if (const auto server = sandbox_.server(node.name);
        server && server->id != visited && connect(node)) {
      visited = server->id;
      at = home;
    }
    if (!connection || connection->server().empty()) {
      at = (at + 1) % members.size();
      if (!connect(*members[at])) continue;
    }
    for (const auto& stream : account.streams)
      static_cast<void>(connection->publish("$JS.API.STREAM.INFO." + stream, {}, inbox + stream));
    if (connection->flush(kMaxSilence)) record_pong();
  }
}

void StreamWatch::record_response(const std::string& stream) {
  const std::lock_guard lock(mutex_);
  const auto now = base::wall_now();
  const auto last = std::exchange(last_response_.at(stream), now);
  if (now - last > kMaxSilence) seen_.outages.push_back({stream, {last, now}});
}

// Faults leave at least one member running. If none responds to a PING, this process or the whole
// host is short of CPU time.
void StreamWatch::record_pong() {
  const std::lock_guard lock(mutex_);
  const auto now = base::wall_now();
  const auto last = std::exchange(last_pong_, now);
  if (now - last > kMaxSilence) seen_.unobserved.push_back({last, now});
}

}  // namespace faults
