// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/io/system_account.h"
#include "tests/support/server_process.h"

#include <memory>
#include <string>
#include <vector>

#include <fmt/format.h>

namespace support {

// Three servers of one release in a full mesh, with client users and a user of the system account.
// `monitored`: opens their HTTP ports.
struct ThreeServers {
  static std::string config() {
    return "accounts { SYS { users = [ { user: sys, password: sesame } ] }\n"
           "           APP { users = [ { user: app, password: app } ] } }\n"
           "system_account: SYS\nno_auth_user: app\n";
  }

  explicit ThreeServers(const Release& release,
                        bool monitored = true,
                        const std::string& more = "") {
    std::vector<int> routes;
    for (const auto* name : {"A", "B", "C"}) {
      servers.push_back(std::make_unique<ServerProcess>(ServerSettings{.release = release,
                                                                       .name = name,
                                                                       .config = config() + more,
                                                                       .clustered = true,
                                                                       .cluster_name = "demo",
                                                                       .routes = routes,
                                                                       .monitored = monitored}));
      routes.push_back(servers.back()->cluster_port());
    }
  }

  std::vector<std::string> urls() const {
    std::vector<std::string> result;
    for (const auto& server : servers)
      result.push_back(fmt::format("nats://127.0.0.1:{}", server->port()));
    return result;
  }

  // The password is stored in a file next to the first server's log.
  cluster::SystemSettings system(const std::string& password = "sesame") const {
    const auto file = servers.front()->dir().file("password", password + "\n");
    return {urls(), {.user = "sys", .password = {.file = file}}};
  }

  std::vector<std::unique_ptr<ServerProcess>> servers;
};

}  // namespace support
