// SPDX-License-Identifier: Apache-2.0
#include "platform/container/container_names.h"

#include "net/ssh_tunnel.h"
#include "platform/container/container.h"
#include "platform/container/engine.h"

#include <regex>
#include <utility>

#include <fmt/format.h>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

Result<std::string> fetch_container_address(const plan::ExecutorSpec& spec) {
  const auto engine = make_engine(spec);
  const auto container = TRY(inspect_container(*engine, spec.container)).value_or(Container());
  const auto addresses = addresses_of(container);
  if (!container.running)
    return Error(ErrorCode::refused, "container " + spec.container + " is not running");
  if (!addresses.empty()) return addresses.front();
  return Error(ErrorCode::invalid,
               "container " + spec.container +
                   " has no address that this host can reach; publish its ports");
}

}  // namespace

std::string new_container_name(const std::string& name) {
  return name + ".natsctl-new";
}

std::string previous_container_name(const std::string& name) {
  return name + ".natsctl-previous";
}

// Strips the temporary prefix or suffix that Compose or natsctl adds to a container name.
// Source: docker/compose, tmpName in pkg/compose/reconcile.go.
std::string member_name(const std::string& name) {
  static const std::regex affixes(R"(^/?([0-9a-f]{12}_)|^/|\.natsctl-(new|previous)$)");
  return std::regex_replace(name, affixes, "");
}

net::Route container_route(const plan::ExecutorSpec& spec, const std::string& host) {
  auto route = spec.is_remote() ? net::ssh_route(spec) : net::Route();
  if (host != spec.container) return route;
  route.id += fmt::format(" {} {}", spec.type, spec.socket.string());
  route.resolve = [spec] { return fetch_container_address(spec); };
  return route;
}

Result<std::optional<Container>> inspect_container(Engine& engine, const std::string& name) {
  const auto response = engine.get(container_path(name) + "/json");
  if (response) {
    auto container = read_container(*response);
    if (container.name != name && container.id != name && short_id(container.id) != name)
      return std::optional<Container>();
    return std::optional(without_image_labels(container, TRY(engine.image(container.image))));
  }
  // Docker and Podman return these errors if the name is an ambiguous ID prefix.
  const auto& error = response.error();
  const bool is_ambiguous = error.what.contains("IDs found with provided prefix") ||
                            error.what.contains("more than one result for");
  if (error.code != ErrorCode::not_found && !is_ambiguous) return error;
  return std::optional<Container>();
}

Result<std::optional<Container>> inspect_member(Engine& engine, const std::string& name) {
  if (auto found = TRY(inspect_container(engine, name))) return found;
  const auto containers = TRY(engine.get("/containers/json?all=1"));
  for (const auto& listed : containers.items()) {
    for (const auto& other : listed["Names"].texts()) {
      if (member_name(other) != name || other.ends_with(new_container_name(name))) continue;
      if (auto found = TRY(inspect_container(engine, listed["Id"].text()))) return found;
    }
  }
  return std::optional<Container>();
}

}  // namespace platform
