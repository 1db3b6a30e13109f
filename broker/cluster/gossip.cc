// SPDX-License-Identifier: Apache-2.0
#include "broker/cluster/gossip.h"

#include "broker/protocol/lines.h"

#include <algorithm>

namespace broker {

namespace {

std::vector<std::string> collect_urls(const Mesh& mesh,
                                      const std::vector<std::string>& own,
                                      std::vector<std::string> nats::ServerInfo::* peer_urls) {
  if (mesh.settings()->no_advertise || !mesh.table().ever_had_peer()) return {};
  std::vector<std::string> urls;
  if (!mesh.is_lame_duck()) urls = own;
  for (const Peer& peer : mesh.table().all()) {
    if (peer.lame_duck) continue;
    for (const std::string& url : peer.info.*peer_urls) {
      if (!std::ranges::contains(urls, url)) urls.push_back(url);
    }
  }
  return urls;
}

}  // namespace

void gossip_peer(const Mesh& mesh, const Peer& new_peer) {
  nats::ServerInfo info = new_peer.info;
  info.nonce.clear();
  info.gossip_mode = 0;
  if (info.ip.empty()) {
    info.ip = "nats-route://" + nats::HostPort{new_peer.ip, info.port}.text() + "/";
  }
  const std::string line = info_line(to_json(info).dump());
  for (const Peer& peer : mesh.table().all()) {
    if (peer.info.server_id == new_peer.info.server_id) continue;
    if (new_peer.slot.account.empty() || peer.has_pool) mesh.send_line(peer, line);
  }
}

void on_gossip(const Mesh& mesh, const nats::ServerInfo& info) {
  if (info.server_id == mesh.identity().server_id || mesh.table().has(info.server_id)) return;
  // Ignores gossip about dedicated routes, which are opened after the server has been dialed.
  if (!info.route_account.empty()) return;
  mesh.notify_gossip(info);
}

nats::Url dial_address(const nats::ServerInfo& info) {
  nats::Url url;
  if (auto parsed = nats::Url::parse(info.ip); !info.ip.empty() && parsed) {
    url = *std::move(parsed);
  } else {
    url.host = info.host;
    url.port = info.port;
  }
  url.scheme = "nats-route";
  return url;
}

bool is_configured(const ClusterSettings& settings, const nats::Url& url) {
  return std::any_of(settings.routes.begin(), settings.routes.end(), [&](const nats::Url& route) {
    return route.host == url.host && route.port == url.port;
  });
}

std::vector<std::string> connect_urls(const Mesh& mesh) {
  return collect_urls(mesh, mesh.identity().client_urls, &nats::ServerInfo::connect_urls);
}

std::vector<std::string> websocket_urls(const Mesh& mesh) {
  return collect_urls(mesh, mesh.identity().websocket_urls, &nats::ServerInfo::ws_connect_urls);
}

std::vector<std::string> leafnode_urls(const Mesh& mesh) {
  std::vector<std::string> urls;
  for (const Peer& peer : mesh.table().all()) {
    for (const std::string& url : peer.info.leafnode_urls) {
      if (!std::ranges::contains(urls, url)) urls.push_back(url);
    }
  }
  return urls;
}

}  // namespace broker
