// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/net/tls_context.h"
#include "broker/ocsp/stapler.h"
#include "broker/server/config_report.h"

#include <optional>
#include <string>

// Readers for the OCSP settings: stapling, and checks of peer certificates.
// Source: nats-server server/opts.go, server/ocsp_peer.go, server/ocsp_responsecache.go
namespace broker {

// ocsp: true, or { mode, url, urls }
std::optional<OcspSettings> read_ocsp(const nats::ConfigField& field, ConfigReport& report);

// ocsp_peer of a tls block: true, or { verify, ca_timeout, ... }; no value if disabled. Returns an
// error text, to be reported by the reader of the block; empty on success.
std::string read_peer_status(const nats::ConfigField& field, std::optional<PeerStatusRules>& rules);

// ocsp_cache: true, or { type, local_store, preserve_revoked, save_interval }. Returns whether
// cached revocations are kept after they expire.
bool read_ocsp_cache(const nats::ConfigField& field, ConfigReport& report);

}  // namespace broker
