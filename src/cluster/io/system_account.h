// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/result.h"
#include "base/units.h"
#include "net/nats_connection.h"
#include "plan/plan.h"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

// Client of the system account. It queries any server of the cluster and sends the requests that
// HTTP does not support (JetStream leader step-down, kicking a client).
//
//   SystemAccount system(system_settings(plan));
//   const auto server = TRY(system.find("A"));
//   const auto varz = TRY(system.request_server(server.id, "VARZ", {}));
//   TRY(system.request("$JS.API.META.LEADER.STEPDOWN", {}));
//
// Has one connection at a time, to any server of the cluster, which is opened by the first request.
// If that server is lost or enters lame duck mode, the next request uses another server.
//
// Source: nats-server server/events.go;
// docs.nats.io/running-a-nats-service/configuration/sys_accounts
namespace cluster {

struct SystemSettings {
  std::vector<std::string> servers;  // "nats://127.0.0.1:4222"
  plan::Auth auth;                   // credentials of a user of the system account
  // Set if the access is through a temporary node (temp_node_access.h): returns what natsctl has
  // generated for it.
  std::function<base::Result<net::GeneratedLogin>()> generated = nullptr;
  std::optional<plan::TempNode> temp_node = {};  // of the plan
};

// With `system_auth`, the servers are the nodes of the plan, followed by the temporary node; the CA
// is that of `auth` unless `system_auth` specifies one. Without, the access is through the
// temporary node, if the plan has one that may be used. Returns nothing if there is neither.
std::optional<SystemSettings> system_settings(const plan::Plan& plan);

// Returns the access through a temporary node that accepts no clients but natsctl.
SystemSettings temp_node_settings(const plan::TempNode& temp);

// Identity of a server, from the `server` object of each response.
struct ServerIdentity {
  std::string id;
  std::string name;
  std::string cluster;
  std::string version;
};

struct ServerResponse {
  ServerIdentity server;
  base::Json data;
};

// Thread-safe.
class SystemAccount {
 public:
  static constexpr base::nanoseconds kRequestTimeout = std::chrono::seconds(2);

  explicit SystemAccount(SystemSettings settings);
  ~SystemAccount();
  SystemAccount(const SystemAccount&) = delete;
  SystemAccount& operator=(const SystemAccount&) = delete;

  // Verifies that the credentials are valid and belong to the system account.
  base::Result<void> verify();

  const SystemSettings& settings() const;

  // Returns the ID of the connected server.
  base::Result<std::string> connected_server();

  // Sends a request and returns the response unchanged. A response with an `error` object becomes
  // an Error with its description. ErrorCode::not_found if there are no responders: the server is
  // not running, or its release does not support the request. `payload` null: empty request.
  base::Result<base::Json> request(const std::string& subject,
                                   const base::Json& payload,
                                   base::nanoseconds timeout = kRequestTimeout);

  // Requests $SYS.REQ.SERVER.<id>.<what> and returns the response's `data`. what: VARZ, CONNZ,
  // ROUTEZ, HEALTHZ, JSZ, KICK…
  base::Result<base::Json> request_server(const std::string& id,
                                          const std::string& what,
                                          const base::Json& payload,
                                          base::nanoseconds timeout = kRequestTimeout);

  // Requests $SYS.REQ.SERVER.PING.<what> from all servers and collects the responses until there
  // are `max_responses` or the timeout expires. Omits error responses.
  base::Result<std::vector<ServerResponse>> request_all(
      const std::string& what,
      const base::Json& payload,
      std::size_t max_responses,
      base::nanoseconds timeout = kRequestTimeout);

  // Finds a server by its server_name. ErrorCode::not_found if none responds before the timeout.
  base::Result<ServerIdentity> find(const std::string& name,
                                    base::nanoseconds timeout = kRequestTimeout);

  // Avoids connections to a server that is about to disconnect its clients. If connected there, the
  // next request uses another server, if one is available. Replaces the previously avoided server;
  // empty: none.
  void avoid(const std::string& server);

 private:
  struct State;
  std::unique_ptr<State> state_;
};

// Reads the password of natsctl's users and the authority from the temporary node's files, the only place where
// they are stored. ErrorCode::not_found if its config has no user.
base::Result<net::GeneratedLogin> read_access_login(const plan::TempNode& temp);

}  // namespace cluster
