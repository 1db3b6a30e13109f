// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "broker/gateway/gateway_context.h"
#include "broker/leaf/leaf_context.h"
#include "broker/net/tls_context.h"
#include "broker/server/config_report.h"

#include <memory>
#include <optional>

// Readers for tls blocks, and the certificates they name.
namespace broker {

struct Options;

// The tls block of a client listener.
struct ClientTlsOptions {
  TlsSettings settings = {};
  bool map = false;  // verify_and_map
  std::optional<base::nanoseconds> handshake_first = {};
  std::int64_t max_handshakes = 0;  // connection_rate_limit, per second; 0: unlimited

  bool operator==(const ClientTlsOptions&) const = default;
};

// Whether a tls block is for clients or for other servers. Some keys are valid for only one role.
enum class TlsRole { clients, servers };

// Parses a tls block, stopping at the first error as nats-server does. Unsupported keys are
// rejected if ignoring them would weaken security.
ClientTlsOptions read_tls_block(const nats::ConfigField& block,
                                ConfigReport& report,
                                TlsRole role = TlsRole::servers);

// The loaded certificates of all tls blocks.
struct LoadedTls {
  std::shared_ptr<const TlsContext> clients = {};  // null: no TLS
  std::shared_ptr<const TlsContext> routes = {};
  std::shared_ptr<const TlsContext> websockets = {};
  GatewayTls gateways = {};
  LeafTls leafs = {};
};

base::Result<LoadedTls> load_tls(const Options& options);

}  // namespace broker
