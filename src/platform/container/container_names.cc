// SPDX-License-Identifier: Apache-2.0
#include "platform/container/container_names.h"

#include "net/host_names.h"
#include "platform/container/container.h"
#include "platform/container/engine.h"

#include <map>
#include <mutex>
#include <utility>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

Result<net::ResolvedHost> query_engine(const plan::ExecutorSpec& spec) {
  const auto engine = make_engine(spec);
  const auto container = TRY(inspect_container(*engine, spec.container)).value_or(Container());
  const auto addresses = addresses_of(container);
  if (!container.running)
    return Error(ErrorCode::refused, "container " + spec.container + " is not running");
  if (!addresses.empty()) return net::ResolvedHost{addresses.front(), container.pid};
  return Error(ErrorCode::invalid,
               "container " + spec.container +
                   " has no address that this host can reach; publish its ports");
}

}  // namespace

void add_container_name(const plan::ExecutorSpec& spec) {
  // A resolver is replaced only by a different one, which keeps its last result.
  static std::mutex mutex;
  static std::map<std::string, plan::ExecutorSpec> registered;
  const std::lock_guard guard(mutex);
  if (std::exchange(registered[spec.container], spec) == spec) return;
  net::add_host_name(spec.container, [spec] { return query_engine(spec); });
}

Result<std::optional<Container>> inspect_container(Engine& engine, const std::string& name) {
  const auto response = engine.get(container_path(name) + "/json");
  if (response) {
    auto container = read_container(*response);
    if (container.name != name && container.id != name) return std::optional<Container>();
    return std::optional(std::move(container));
  }
  // The errors of Docker and Podman for a name that is only a prefix of several IDs.
  const auto& error = response.error();
  const bool is_ambiguous =
      error.what.find("IDs found with provided prefix") != std::string::npos ||
      error.what.find("more than one result for") != std::string::npos;
  if (error.code != ErrorCode::not_found && !is_ambiguous) return error;
  return std::optional<Container>();
}

}  // namespace platform
