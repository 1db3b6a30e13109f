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

// System account client. It can query any server in the cluster, and sends the requests that HTTP
// monitoring does not support (JetStream leader step-down, kicking a client).
//
//   SystemAccount system(system_settings(plan));
//   const auto server = TRY(system.find("A"));
//   const auto varz = TRY(system.request_server(server.id, "VARZ", {}));
//
// The first request opens a single connection to any server in the cluster. If that server
// disconnects or enters lame duck mode, the next request uses another server.
//
// Source: nats-server server/events.go;
// docs.nats.io/running-a-nats-service/configuration/sys_accounts
namespace cluster {

struct SystemSettings {
  std::vector<std::string> servers;  // "nats://127.0.0.1:4222"
  plan::Auth auth;                   // credentials of a system account user
  // Returns the credentials that natsctl generated for the temporary node. Set only when connecting
  // through that node (temp_node_access.h).
  std::function<base::Result<net::GeneratedCredentials>()> generated = nullptr;
  std::optional<plan::TempNode> temp_node = {};  // copied from the plan
};

// Returns the settings for connecting to the system account. With `system_auth`, the servers are
// the plan's nodes followed by the temporary node, and the CA defaults to the one in `auth`.
// Otherwise natsctl connects through the temporary node, if the plan has a usable one. Returns
// nullopt if neither is available.
std::optional<SystemSettings> system_settings(const plan::Plan& plan);

// Returns the settings for connecting to the system account through a temporary node that accepts
// only natsctl as a client.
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

// Sends requests to servers through the system account. Thread-safe.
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

  // Sends a request and returns the raw response. A response with an `error` object is converted to
  // an Error. Returns ErrorCode::not_found if there are no responders, meaning that the server is
  // not running or its version does not support the request. A null `payload` sends an empty
  // request.
  base::Result<base::Json> request(const std::string& subject,
                                   const base::Json& payload,
                                   base::nanoseconds timeout = kRequestTimeout);

  // Sends a request to $SYS.REQ.SERVER.<id>.<what> and returns the `data` field of the response.
  // `what` is an endpoint such as VARZ, CONNZ, ROUTEZ, HEALTHZ, JSZ or KICK.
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

  // Finds a server by its server_name. Returns ErrorCode::not_found if no such server responds
  // before the timeout.
  base::Result<ServerIdentity> find(const std::string& name,
                                    base::nanoseconds timeout = kRequestTimeout);

  // Avoids a server that is about to disconnect its clients. If this connection uses that
  // server, the next request switches to another one if possible. Only one server is avoided at a
  // time; an empty string clears the setting.
  void avoid(const std::string& server);

 private:
  struct State;
  std::unique_ptr<State> state_;
};

// Reads natsctl's password and the CA certificate from the temporary node's files, which hold the
// only copy. Returns ErrorCode::not_found if the node's config has no natsctl user.
base::Result<net::GeneratedCredentials> read_access_credentials(const plan::TempNode& temp);

}  // namespace cluster
