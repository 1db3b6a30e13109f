// SPDX-License-Identifier: Apache-2.0
#include "checks/expiry.h"
#include "checks/served_tls.h"
#include "config/config_files.h"
#include "findings/not_checked.h"

#include <algorithm>
#include <ranges>

#include <fmt/core.h>

namespace checks {

namespace {

using config::Listener;
using Chain = std::vector<net::Validity>;

std::string role_of(Listener listener) {
  switch (listener) {
    case Listener::clients:
      return "client port";
    case Listener::cluster:
      return "route";
    case Listener::gateway:
      return "gateway";
    case Listener::leafnodes:
      return "leaf node";
    case Listener::websocket:
      return "WebSocket";
    case Listener::mqtt:
      return "MQTT";
  }
  return {};
}

// What /varz says about a listener. Source: nats-server server/monitor.go.
struct ReportedListener {
  nats::HostPort bound;
  bool has_tls = false;
  std::optional<base::WallTime> not_after = {};  // from 2.11 on
};

ReportedListener read_listener(const base::Json& varz, Listener listener) {
  const auto block = listener == Listener::leafnodes ? "leaf" : config::block_of(listener);
  const auto& fields = block.empty() ? varz : varz[block];
  const bool is_cluster = listener == Listener::cluster;
  ReportedListener reported{
      .bound = {fields[is_cluster ? "addr" : "host"].text(),
                static_cast<int>(fields[is_cluster ? "cluster_port" : "port"].integer())}};
  // Some releases report Go's zero time without TLS. It is out of range, like "no expiry" in 9999.
  const auto expiry = fields["tls_cert_not_after"].text();
  if (const auto time = base::parse_time(expiry); time && expiry > "1970" && expiry < "2200")
    reported.not_after = *time;
  reported.has_tls = reported.bound.port > 0 &&
                     (reported.not_after || fields["tls_required"].boolean() ||
                      (listener == Listener::websocket && !fields["no_tls"].boolean()) ||
                      (listener == Listener::mqtt && fields["tls_timeout"].real() > 0));
  return reported;
}

bool has_tls_listener(const base::Json& varz) {
  return std::ranges::any_of(config::kListeners,
                             [&](Listener one) { return read_listener(varz, one).has_tls; });
}

class CertificateReader {
 public:
  explicit CertificateReader(const CredentialSource& server) : server_(server) {}

  Credentials read(const base::Json& varz) {
    for (const auto listener : config::kListeners)
      read_certificates(listener, read_listener(varz, listener));
    if (server_.config != nullptr) {
      for (const auto& tls : server_.config->tls_of_remotes())
        read_files(std::nullopt, tls);
    }
    return std::move(found_);
  }

 private:
  void read_certificates(Listener listener, const ReportedListener& reported) {
    const auto tls = server_.config != nullptr ? server_.config->tls(listener) : std::nullopt;
    const auto first = found_.all.size();
    const auto on_disk = tls ? read_files(listener, *tls) : std::nullopt;
    if (!reported.has_tls) return;

    bool serves_file = tls && on_disk &&
                       (reported.not_after ? reported.not_after == on_disk
                                           : !may_have_changed(tls->certificates.front()));
    if (!serves_file) {
      const auto served = fetch_served_chain(listener, reported, tls);
      serves_file = !served.empty() && served.front().not_after == on_disk;
      if (!serves_file) return add(listener, "in use", served, true);
    }
    for (auto& credential : found_.all | std::views::drop(first))
      credential.is_loaded = true;
  }

  // Returns nothing if the certificate is unknown, or is known to last.
  Chain fetch_served_chain(Listener listener,
                           const ReportedListener& reported,
                           const std::optional<config::TlsOptions>& tls) {
    if (reported.not_after > server_.varz->now + kExpiryNotice) return {};
    const auto served = fetch_served_tls(*server_.node, listener, reported.bound, tls);
    if (served) return served->certificate.chain;
    if (reported.not_after) return {{{}, {}, *reported.not_after}};
    found_.unknown.push_back(findings::kNotChecked.at(
        server_.node->name,
        fmt::format("The expiry of the {} certificate in use is unknown: {}.",
                    role_of(listener),
                    served.error().what)));
    return {};
  }

  // Returns the expiry of the default certificate. `nats-server -t` reports an unreadable file.
  std::optional<base::WallTime> read_files(std::optional<Listener> listener,
                                           const config::TlsOptions& tls) {
    std::optional<base::WallTime> expiry;
    for (const auto& file : tls.certificates) {
      const auto chain = net::chain_in(text_of(file), text_of(tls.ca_file));
      if (!chain.empty() && file == tls.certificates.front()) expiry = chain.front().not_after;
      add(listener, file, chain, false);
    }
    return expiry;
  }

  // Without a listener, the certificate is for a remote, which may not verify it.
  void add(std::optional<Listener> listener,
           const std::string& place,
           const Chain& chain,
           bool is_served) {
    const auto use = listener == Listener::cluster   ? Credential::Use::routes
                     : listener == Listener::gateway ? Credential::Use::gateways
                                                     : Credential::Use::clients;
    const auto name =
        fmt::format("{} certificate {}", listener ? role_of(*listener) : "outbound", place);
    for (const auto& link : chain) {
      found_.all.push_back({.node = server_.node->name,
                            .use = use,
                            .name = &link == &chain.front()
                                        ? name
                                        : fmt::format("CA '{}' of the {}", link.common_name, name),
                            .not_before = link.not_before,
                            .not_after = link.not_after,
                            .is_loaded = is_served,
                            .is_next = !is_served});
    }
  }

  // Listeners often share their files, and each costs a request to the host.
  const std::string& text_of(const std::string& file) {
    const auto [entry, is_new] = texts_.try_emplace(file);
    if (is_new && !file.empty()) {
      if (auto text = config::read_next_file(*server_.executor, *server_.config, file))
        entry->second = *std::move(text);
    }
    return entry->second;
  }

  bool may_have_changed(const std::string& file) const {
    return config::may_have_changed(
        {*server_.node, *server_.varz, *server_.executor}, *server_.config, file);
  }

  const CredentialSource& server_;
  std::map<std::string, std::string> texts_;  // by path; empty if unreadable
  Credentials found_;
};

}  // namespace

bool shows_credentials(const nats::Varz& varz) {
  return has_tls_listener(varz.to_json()) || varz.leaf.find("remotes") != nullptr ||
         !varz.trusted_operators_claim.empty();
}

Credentials read_next_certificates(const CredentialSource& server) {
  return CertificateReader(server).read({});
}

Credentials fetch_certificates(const CredentialSource& server, const cluster::Poller& poller) {
  auto varz = server.varz->to_json();
  // A sample omits the expiry dates.
  if (has_tls_listener(varz) || (server.config != nullptr && !server.config->tls_files().empty())) {
    if (auto whole = poller.request(server.node->name, cluster::MonitoringEndpoint::varz, {}))
      varz = *std::move(whole);
  }
  return CertificateReader(server).read(varz);
}

}  // namespace checks
