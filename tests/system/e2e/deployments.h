// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/support/jwt_issuer.h"

#include <map>
#include <string>
#include <vector>

// Typical configurations from the NATS documentation, the Helm chart, nsc, Compose projects and
// Debian's package.
namespace e2e {

// Texts may contain the ports of the server (@name@, @client@, @route@, @monitor@), the route port
// of the other server (@other@), and the keys and JWTs of support::JwtIssuer.
struct Deployment {
  std::string title;
  std::string config;  // empty: the server has only arguments
  std::vector<std::string> args = {};
  std::map<std::string, std::string> files = {};  // additional files in the config's directory
  std::map<std::string, std::string> environment = {};
  // CONNECT options of an authorized client
  std::string connect = R"({"verbose":false,"user":"app","pass":"s3cret"})";
};

inline const std::string kCluster =
    "cluster { name: demo, listen: 127.0.0.1:@route@, routes: [ nats://127.0.0.1:@other@ ] }\n";
inline const std::string kListen =
    "server_name: @name@\nlisten: 127.0.0.1:@client@\nhttp: 127.0.0.1:@monitor@\n";

std::vector<Deployment> deployments();

// Returns the keys and JWTs that the deployments use.
support::JwtIssuer operator_and_accounts();

}  // namespace e2e
