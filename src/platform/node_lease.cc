// SPDX-License-Identifier: Apache-2.0
#include "platform/node_lease.h"

#include "base/json.h"

#include <algorithm>

#include <fmt/core.h>

namespace platform {

using base::Error;
using base::ErrorCode;
using base::Result;

std::filesystem::path lease_file(const plan::Node& node) {
  auto server = node.executor.container.empty() ? std::to_string(node.client.port)
                                                : "container-" + node.executor.container;
  std::replace(server.begin(), server.end(), '/', '_');
  return fmt::format("/var/tmp/natsctl-{}.lease", server);
}

std::string format_lease(const Executor::Lease& lease) {
  const auto json = base::Json::object({{"owner", lease.owner},
                                        {"host", lease.host},
                                        {"expires", base::format_time(lease.expires)}});
  return json.dump() + "\n";
}

Result<Executor::Lease> parse_lease(const std::string& text, const std::string& lease_name) {
  auto json = base::Json::parse(text);
  if (!json) return std::move(json).error().in(lease_name);
  auto expires = base::parse_time((*json)["expires"].text());
  if (!expires) return std::move(expires).error().in(lease_name);
  return Executor::Lease{(*json)["owner"].text(), (*json)["host"].text(), *expires};
}

Result<void> check_lease_available(const std::optional<Executor::Lease>& held,
                                   const Executor::Lease& requested,
                                   base::WallTime now,
                                   const std::string& lease_name) {
  if (!held || held->owner == requested.owner || held->expires <= now) return {};
  return Error(ErrorCode::refused,
               fmt::format("run {} on {} holds the lease until {} ({})",
                           held->owner,
                           held->host,
                           base::format_time(held->expires),
                           lease_name));
}

}  // namespace platform
