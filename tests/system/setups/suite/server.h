// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/plan.h"
#include "tests/system/setups/choices.h"

#include <string>
#include <vector>

// The settings and files of the servers. They contain only what the setup's choices require, and
// leave everything else at nats-server's defaults.
namespace setups {

// Where a platform puts a server.
struct Server {
  std::string name;       // "n1", which is also the directory of its files here
  std::string address;    // of its host
  std::string host_name;  // resolves to `address`, and is the only name in its certificate
  std::string files;      // the directory of its files, as the server sees it
  std::string store;
  int offset = 0;  // added to the default ports of a host that has several servers
};

// Returns the host name if the setup requires one, and otherwise the address.
plan::Address client_address(const Setup& setup, const Server& server);
plan::Address monitoring_address(const Setup& setup, const Server& server);

// Writes the files that clients need into the working directory: a password, a token, credentials
// files and certificates. Returns those of the application.
plan::Auth write_credentials(const Setup& setup);

// Writes the server's config and certificate, and returns its arguments. Call write_credentials() first.
Words write_server_files(const Setup& setup,
                         const std::vector<Server>& servers,
                         const Server& server);

}  // namespace setups
