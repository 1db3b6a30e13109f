// SPDX-License-Identifier: Apache-2.0
#include "broker/cluster/mesh.h"

#include "broker/cluster/route_session.h"
#include "broker/log/log.h"
#include "broker/protocol/lines.h"
#include "nats/nkey.h"

namespace broker {

Mesh::Mesh(ServerContext context, ClusterIdentity identity, ClusterSettings settings)
    : context_(context),
      identity_(std::move(identity)),
      name_(settings.name),
      table_(identity_.server_id),
      settings_(std::make_shared<const ClusterSettings>(std::move(settings))) {}

std::shared_ptr<const ClusterSettings> Mesh::settings() const {
  const std::lock_guard lock(mutex_);
  return settings_;
}

void Mesh::set_settings(ClusterSettings settings) {
  auto updated = std::make_shared<const ClusterSettings>(std::move(settings));
  const std::lock_guard lock(mutex_);
  settings_ = std::move(updated);
}

std::shared_ptr<const RoutePool> Mesh::pool(std::string_view server_id) const {
  const auto settings = this->settings();
  const auto dedicated = table_.dedicated_accounts(server_id);
  if (dedicated.empty()) return {settings, &settings->pool};
  auto pool = std::make_shared<RoutePool>(settings->pool);
  for (const std::string& account : dedicated) {
    if (!pool->has_dedicated_route(account)) pool->accounts.push_back(account);
  }
  return pool;
}

Account* Mesh::account(std::string_view name) const {
  if (Account* const existing = context_.accounts.find(name)) return existing;
  if (!nats::is_nkey(name, nats::NkeyKind::account)) return nullptr;
  return &context_.accounts.add(name);
}

std::shared_ptr<const TlsContext> Mesh::tls() const {
  const std::lock_guard lock(mutex_);
  return tls_;
}

void Mesh::set_tls(std::shared_ptr<const TlsContext> context) {
  const std::lock_guard lock(mutex_);
  tls_ = std::move(context);
}

void Mesh::set_address(const Address& listening) {
  const std::lock_guard lock(mutex_);
  address_ = listening;
}

Address Mesh::address() const {
  const std::lock_guard lock(mutex_);
  return address_;
}

nats::ServerInfo Mesh::info() const {
  const auto settings = this->settings();
  nats::ServerInfo info;
  info.server_id = identity_.server_id;
  info.server_name = identity_.server_name;
  info.version = identity_.version;
  info.proto = nats::kServerProtocol;
  info.host = settings->host;
  info.port = address().port;
  info.headers = identity_.headers;
  info.auth_required = !settings->user.empty();
  info.tls_required = tls() != nullptr;
  info.tls_verify = info.tls_required;
  info.max_payload = identity_.max_payload;

  info.cluster = name_.text();
  info.cluster_dynamic = name_.is_dynamic();
  if (!settings->no_advertise) {
    info.connect_urls = identity_.client_urls;
    info.ws_connect_urls = identity_.websocket_urls;
  }
  info.leafnode_urls = identity_.leafnode_urls;
  info.gateway_url = gateways_.url;
  info.import_permissions = settings->import_permissions;
  info.export_permissions = settings->export_permissions;
  if (settings->pool.enabled()) info.route_pool_size = settings->pool.size;
  // Leaf node origins are supported in LS+ ("lnoc") and in LS- ("lnocu").
  info.lnoc = true;
  info.lnocu = true;

  if (auto advertised = nats::HostPort::parse(settings->advertise, info.port);
      !settings->advertise.empty() && advertised) {
    info.host = advertised->host;
    info.port = advertised->port;
    info.ip = "nats-route://" + advertised->text() + "/";
  }
  return info;
}

nats::RouteConnect Mesh::connect(const RouteTarget& target) const {
  const auto settings = this->settings();
  nats::RouteConnect connect;
  connect.user = target.configured ? target.url.user : settings->user;
  connect.pass = target.configured ? target.url.password : settings->password;
  connect.tls_required = tls() != nullptr;
  connect.headers = identity_.headers;
  connect.name = identity_.server_id;
  connect.cluster = name_.text();
  connect.cluster_dynamic = name_.is_dynamic();
  connect.lnoc = true;
  return connect;
}

ClusterName::Verdict Mesh::reconcile_name(std::string_view remote_name,
                                          bool dynamic,
                                          std::string_view server_id) {
  const auto result = name_.reconcile(remote_name, dynamic);
  if (result == ClusterName::Verdict::adopted) {
    log::info("Cluster name updated to {}", remote_name);
    for (const Peer& peer : table_.connections()) {
      if (peer.info.server_id != server_id) close(peer, CloseReason::cluster_name_conflict);
    }
    notify_changed();
  }
  return result;
}

void Mesh::rename(const std::string& configured) {
  if (!name_.configure(configured)) return;
  log::info("Cluster name updated to {}", configured);
  notify_changed();
}

void Mesh::enter_lame_duck() {
  lame_duck_ = true;
  nats::ServerInfo info = this->info();
  info.lame_duck = true;
  const std::string line = info_line(to_json(info).dump());
  for (const Peer& peer : table_.all())
    send_line(peer, line);
}

void Mesh::send_line(const Peer& peer, std::string line) const {
  context_.workers.at(peer.to->worker).post([to = peer.to, line = std::move(line)](Worker&) {
    if (to->endpoint != nullptr) static_cast<RouteSession*>(to->endpoint)->send_line(line);
  });
}

void Mesh::close(const Peer& peer, CloseReason reason) const {
  context_.workers.at(peer.to->worker).post([to = peer.to, reason](Worker&) {
    if (to->endpoint != nullptr) static_cast<RouteSession*>(to->endpoint)->close(reason);
  });
}

// Source: nats-server 2.10 server/reload.go (reloadClusterPoolAndAccounts)
void Mesh::update_routes(const std::shared_ptr<const ClusterSettings>& before) {
  const auto after = settings();
  for (const std::string& account : before->pool.accounts) {
    if (!after->pool.has_dedicated_route(account)) table_.return_to_pool(account);
  }

  const bool resized = before->pool.size != after->pool.size;
  for (const Peer& peer : table_.connections()) {
    const std::string& own = peer.slot.account;
    if (own.empty() ? resized : !pool(peer.info.server_id)->has_dedicated_route(own)) {
      close(peer, CloseReason::route_removed);
      continue;
    }
    context_.workers.at(peer.to->worker).post([to = peer.to, before](Worker&) {
      if (to->endpoint != nullptr) static_cast<RouteSession*>(to->endpoint)->apply_reload(*before);
    });
  }
}

}  // namespace broker
