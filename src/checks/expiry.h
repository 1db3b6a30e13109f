// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/io/poller.h"
#include "config/server_config.h"
#include "findings/finding.h"
#include "platform/executor.h"

#include <map>
#include <string>
#include <vector>

// Finds the certificates and JWTs that have expired or soon will. The preflight checks and `natsctl
// status` both use it.
namespace checks {

// A certificate, one of its issuers, or a JWT, as one server uses it.
struct Credential {
  enum class Use {  // certificates first
    clients,        // a certificate that clients or leaf nodes verify, or a hub
    routes,
    gateways,
    account,         // an account JWT
    system_account,  // one without which the server does not start
    operator_jwt,
  };

  std::string node;
  Use use = Use::clients;
  std::string name;             // "route certificate /etc/nats/n1.pem"
  base::WallTime not_before{};  // the epoch if it is unknown
  base::WallTime not_after{};
  bool is_loaded = true;  // the running server uses it
  bool is_next = true;    // the server uses it after its next start or reload
};

struct Credentials {
  std::vector<Credential> all;
  findings::Findings unknown;  // a note for each that could not be read
};

// A responding server. Without its config, only what it has loaded is known.
struct CredentialSource {
  const plan::Node* node = nullptr;
  const nats::Varz* varz = nullptr;
  const config::ServerConfig* config = nullptr;  // the one it loads next; may be null
  platform::Executor* executor = nullptr;        // required with a config
};

// Returns whether /varz shows TLS or an operator. If not, the config need not be read.
bool shows_credentials(const nats::Varz& varz);

// Reads the certificate files. Performs a TLS handshake only if a listener may serve a certificate
// that no file has, and that /varz does not show to be valid for long.
Credentials fetch_certificates(const CredentialSource& server, const cluster::Poller& poller);

// Reads only the files, and sends no request.
Credentials read_next_certificates(const CredentialSource& server);

enum class Accounts { system, all };

// Sends one request for each account that a server has loaded, for at most a few seconds.
Credentials fetch_jwts(const std::vector<CredentialSource>& servers,
                       const cluster::Poller& poller,
                       Accounts accounts);

// Calls both for all servers.
Credentials fetch_credentials(const std::vector<CredentialSource>& servers,
                              const cluster::Poller& poller,
                              Accounts accounts);

// The version with which each server would start, by node. Omits the servers that keep running.
using Restarts = std::map<std::string, std::string>;

// Returns an error for each credential that would keep one of `restarts` from starting or rejoining, a
// risk for any other invalid certificate that a server loads next, and a note for the rest that
// expire soon. Each server's own clock decides. No I/O.
findings::Findings report_expiry(std::vector<Credential> credentials,
                                 const cluster::Snapshot& now,
                                 const Restarts& restarts);

// Credentials are reported at most this long before they expire.
inline constexpr base::nanoseconds kExpiryNotice = std::chrono::days(30);

}  // namespace checks
