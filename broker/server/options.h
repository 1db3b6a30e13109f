// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/units.h"
#include "broker/accounts/account_rules.h"
#include "broker/accounts/authenticator.h"
#include "broker/cluster/settings.h"
#include "broker/gateway/settings.h"
#include "broker/leaf/settings.h"
#include "broker/log/log.h"
#include "broker/ocsp/stapler.h"
#include "broker/server/tls_options.h"
#include "broker/server/trust_options.h"
#include "broker/server/websocket_options.h"
#include "broker/sessions/clients.h"
#include "nats/config_value.h"

#include <string>
#include <vector>

namespace broker {

// All server options, with nats-server's defaults. Filled by options_reader.h from a config file
// and by broker/main/flags.h from the command line. Immutable once passed to the server; a reload
// replaces them as a whole. Source: nats-server server/opts.go (Options);
// docs.nats.io/running-a-nats-service/configuration
struct Options {
  // Server identity.
  std::string version = {};      // "2.10.27", set by main
  std::string server_name = {};  // empty: the server ID
  std::vector<std::string> tags = {};
  std::map<std::string, std::string> metadata = {};

  // Client listener.
  std::string host = nats::kDefaultHost;
  int port = nats::kDefaultClientPort;  // -1: any free port
  std::string client_advertise = {};    // "host[:port]", advertised instead of host and port
  bool proxy_protocol = false;          // expects a PROXY protocol header from load balancers
  ClientLimits limits = {};
  unsigned workers = 0;  // number of worker threads; 0: see worker_count()

  // Authentication and accounts.
  AuthRules auth = {};
  std::vector<AccountRules> accounts = {};  // all configured accounts, in config order
  std::string system_account = {};          // empty: $SYS
  bool no_system_account = false;           // disables the default system account

  TrustOptions trust = {};  // operator mode

  // In operator mode, the default account $SYS is not used, since no operator has signed it.
  bool has_system_account() const {
    return !system_account.empty() || (!no_system_account && !auth.trust.enabled());
  }

  ClusterSettings cluster = {};
  GatewaySettings gateway = {};

  LeafSettings leaf = {};

  // Monitoring. Port 0: disabled; -1: any free port.
  std::string http_host = {};  // empty: the client listener's host
  int http_port = 0;
  int https_port = 0;
  std::string http_base_path = "/";
  int max_closed_clients = 10000;  // size of the history for /connz?state=closed

  // Lame duck mode: clients are closed after the grace period and within the duration.
  base::nanoseconds lame_duck_duration = nats::kLameDuckDuration;
  base::nanoseconds lame_duck_grace_period = nats::kLameDuckGracePeriod;

  log::Settings log = {};
  bool trace_verbose = false;
  std::size_t max_traced_msg_len = 0;  // 0: unlimited
  bool trace_headers = false;          // traces only the headers of messages

  std::string pid_file = {};
  std::string ports_file_dir = {};

  // The config file; empty: command line only.
  std::string config_file = {};

  // TLS for clients; none: plaintext.
  std::optional<ClientTlsOptions> tls = {};
  std::optional<OcspSettings> ocsp = {};
  bool preserve_revoked = false;     // ocsp_cache: see PeerStatus
  std::string store_dir = {};        // used for cached OCSP responses only
  bool allow_non_tls = false;        // also accepts plaintext clients
  bool authorization_given = false;  // the authorization block exists, even if empty
  bool auth_timeout_given = false;   // otherwise, TLS extends the timeout

  WebsocketOptions websocket = {};
};

// Validates constraints that span several options, after the config file and command line have been
// merged.
// Source: nats-server server/server.go (validateOptions)
base::Result<void> validate(const Options& options);

// Checks that `advertise` is "host[:port]" or empty. `what` names the setting in the error message,
// as nats-server does: "route INFO with Cluster.Advertise".
base::Result<void> validate_advertise(std::string_view what, const std::string& advertise);

// Checks that `user` is allowed as no_auth_user; used by validate().
base::Result<void> validate_no_auth_user(const Options& options, const std::string& user);

// Returns each account's rules, including exports, imports and whether it may use JetStream on
// other servers. JetStream is allowed for accounts that enable it, or for the global account if
// there are no other accounts.
// Source: nats-server server/server.go (Start)
std::vector<AccountRules> account_rules(const Options& options);

// The effective cluster settings: missing values, e.g. for PING, default to those for clients.
ClusterSettings route_settings(const Options& options);

// The effective gateway settings: missing values default to those for clients.
GatewaySettings gateway_settings(const Options& options);

// The effective leaf node settings, with defaults filled in.
LeafSettings leaf_settings(const Options& options);

// Whether a configured password is neither empty nor a bcrypt hash. Tokens do not count, as in
// nats-server.
bool has_plain_passwords(const Options& options);

}  // namespace broker
