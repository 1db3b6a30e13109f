// SPDX-License-Identifier: Apache-2.0
#include "broker/leaf/leaf_context.h"

#include "broker/accounts/pending_responses.h"
#include "broker/leaf/leaf_session.h"
#include "broker/protocol/lines.h"

namespace broker {

namespace {

std::shared_ptr<const Authenticator> make_leaf_user_authenticator(const LeafSettings& settings,
                                                                  AccountTable& accounts) {
  if (settings.users.empty()) return nullptr;
  AuthRules rules;
  rules.users = settings.users;
  rules.connection_type = ConnectionType::leafnode;
  rules.map_certificates = settings.map_certificates && !settings.single;
  return std::make_shared<const Authenticator>(std::move(rules), accounts);
}

}  // namespace

LeafContext::LeafContext(Workers& workers,
                         Clients& clients,
                         LeafIdentity identity,
                         LeafSettings settings)
    : workers_(workers),
      clients_(clients),
      identity_(std::move(identity)),
      tls_(std::make_shared<const LeafTls>()) {
  set_settings(std::move(settings));
}

std::shared_ptr<const LeafSettings> LeafContext::settings() const {
  const std::lock_guard lock(mutex_);
  return settings_;
}

void LeafContext::set_settings(LeafSettings settings) {
  auto users = make_leaf_user_authenticator(settings, clients_.accounts());
  auto updated = std::make_shared<const LeafSettings>(std::move(settings));
  const std::lock_guard lock(mutex_);
  settings_ = std::move(updated);
  own_authenticator_ = std::move(users);
}

std::shared_ptr<const LeafTls> LeafContext::tls() const {
  const std::lock_guard lock(mutex_);
  return tls_;
}

void LeafContext::set_tls(LeafTls tls) {
  auto updated = std::make_shared<const LeafTls>(std::move(tls));
  const std::lock_guard lock(mutex_);
  tls_ = std::move(updated);
}

std::shared_ptr<const Authenticator> LeafContext::authenticator(
    ConnectionType connection_type) const {
  const auto client_authenticator = clients_.rules()->authenticator;
  const std::lock_guard lock(mutex_);
  if (own_authenticator_ != nullptr) return own_authenticator_;

  if (client_authenticator_ != client_authenticator) leaf_authenticators_.clear();
  client_authenticator_ = client_authenticator;
  auto& cached = leaf_authenticators_[connection_type];
  if (cached != nullptr) return cached;

  AuthRules rules = client_authenticator->rules();
  rules.connection_type = connection_type;
  if (connection_type == ConnectionType::leafnode_websocket) {
    const AuthRules& websocket_rules =
        clients_.rules(ConnectionType::websocket)->authenticator->rules();
    if (!websocket_rules.no_auth_user.empty()) rules.no_auth_user = websocket_rules.no_auth_user;
  }
  return cached = std::make_shared<const Authenticator>(
             std::move(rules), clients_.accounts(), client_authenticator->trusted());
}

void LeafContext::set_port(int port) {
  const std::lock_guard lock(mutex_);
  port_ = port;
}

nats::HostPort LeafContext::own_address(const LeafSettings& settings, int port) const {
  if (!settings.advertise.empty()) {
    if (auto advertised = nats::HostPort::parse(settings.advertise, port)) return *advertised;
  }
  return {identity_.host, port};
}

nats::ServerInfo LeafContext::info() const {
  const auto rules = clients_.rules();
  const std::lock_guard lock(mutex_);
  const nats::HostPort address = own_address(*settings_, port_);

  nats::ServerInfo info;
  info.server_id = identity_.server_id;
  info.server_name = identity_.server_name;
  info.version = identity_.version;
  info.proto = nats::kServerProtocol;
  info.host = address.host;
  info.port = address.port;
  info.ip = address.text();
  info.headers = rules->limits.headers;
  info.auth_required = true;
  info.tls_required = tls_->listener != nullptr;
  info.tls_verify = info.tls_required && tls_->listener->settings().verify;
  info.max_payload = static_cast<std::int64_t>(rules->limits.max_payload);
  info.cluster = cluster_;
  info.info_on_connect = true;

  info.leafnode_urls = {address.text()};
  for (const std::string& url : others_.urls) {
    if (url != address.text()) info.leafnode_urls.push_back(url);
  }
  info.ws_connect_urls = others_.websocket_urls;
  return info;
}

void LeafContext::set_cluster(std::string name, LeafAddresses others) {
  {
    const std::lock_guard lock(mutex_);
    const bool has_changed = !(others_ == others);
    cluster_ = std::move(name);
    others_ = std::move(others);
    if (!has_changed || !settings_->listens()) return;
  }
  const std::string line = info_line(nats::to_json(info()).dump());
  for (const LeafPeer& peer : table_.all()) {
    workers_.at(peer.to->worker).post([to = peer.to, line](Worker&) {
      if (to->endpoint != nullptr) static_cast<LeafSession*>(to->endpoint)->send_line(line);
    });
  }
}

std::string LeafContext::cluster() const {
  const std::lock_guard lock(mutex_);
  return cluster_;
}

std::vector<std::string> LeafContext::own_urls() const {
  const std::lock_guard lock(mutex_);
  if (!settings_->listens() || settings_->no_advertise) return {};
  return {own_address(*settings_, port_).text()};
}

std::string LeafContext::loop_subject(const Account& account) {
  const std::lock_guard lock(mutex_);
  std::string& subject = loop_subjects_[&account];
  if (subject.empty()) subject = std::string(kLoopSubjects) + random_token(kNuidLength);
  return subject;
}

void LeafContext::close(const LeafPeer& peer, CloseReason reason, std::string_view err) {
  workers_.at(peer.to->worker).post([to = peer.to, reason, err = std::string(err)](Worker&) {
    if (to->endpoint != nullptr) static_cast<LeafSession*>(to->endpoint)->close(reason, err);
  });
}

}  // namespace broker
