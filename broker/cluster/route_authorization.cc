// SPDX-License-Identifier: Apache-2.0
#include "broker/cluster/route_authorization.h"

#include "broker/accounts/password.h"
#include "broker/sessions/certificate_names.h"

#include <algorithm>

namespace broker {

namespace {

bool is_certificate_authorized(const ClusterSettings& settings, const TlsPeer& peer) {
  if (settings.tls->check_known_urls && is_known_host(peer, settings.routes)) return true;
  const auto names = certificate_names(peer);
  return settings.map_certificates && !settings.user.empty() &&
         std::ranges::contains(names, settings.user);
}

bool uses_certificate(const ClusterSettings& settings) {
  return settings.tls && (settings.tls->check_known_urls || settings.map_certificates);
}

}  // namespace

bool needs_route_auth(const ClusterSettings& settings) {
  return !settings.user.empty() || uses_certificate(settings);
}

bool is_route_authorized(const ClusterSettings& settings,
                         const nats::RouteConnect& connect,
                         const TlsPeer* peer) {
  if (uses_certificate(settings)) return peer && is_certificate_authorized(settings, *peer);
  if (settings.user.empty()) return true;
  return connect.user == settings.user && password_matches(settings.password, connect.pass);
}

}  // namespace broker
