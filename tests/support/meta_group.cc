// SPDX-License-Identifier: Apache-2.0
#include "tests/support/meta_group.h"

#include "tests/support/eventually.h"
#include "tests/support/setup.h"

#include <chrono>
#include <stdexcept>

namespace support {

namespace {

// Returns the servers that the meta leader does not list as current, or all if there is no leader.
std::vector<std::string> find_left_out(const StartedServers& servers) {
  auto left_out = servers.names;
  for (const auto& name : servers.names) {
    const auto meta = servers.jsz(name)["meta_cluster"];
    if (meta["leader"].text() != name) continue;
    std::erase(left_out, name);
    for (const auto& peer : meta["replicas"].items()) {
      if (peer["current"].boolean()) std::erase(left_out, peer["name"].text());
    }
    break;
  }
  return left_out;
}

}  // namespace

void form_meta_group(const StartedServers& servers) {
  constexpr std::size_t kMaxRestarts = 3;
  constexpr auto kJoinTimeout = std::chrono::seconds(15);  // an election takes up to 9 s
  const Setup setup;
  for (std::size_t restarts = 0;; ++restarts) {
    const auto deadline = std::chrono::steady_clock::now() + kJoinTimeout;
    std::vector<std::string> left_out;
    eventually("the servers answer", [&] {
      left_out = find_left_out(servers);
      return left_out.empty() || std::chrono::steady_clock::now() > deadline;
    });
    if (left_out.empty()) return;
    const auto& name = left_out[restarts % left_out.size()];
    if (restarts == kMaxRestarts) throw std::runtime_error(name + " has not joined the meta group");
    servers.restart(name);
  }
}

}  // namespace support
