// SPDX-License-Identifier: Apache-2.0
#include "platform/container/container_place.h"

#include "base/files.h"
#include "base/surroundings.h"
#include "platform/container/compose_start.h"
#include "platform/container/container_names.h"
#include "platform/container/engine.h"
#include "platform/host/host_place.h"

namespace platform {

namespace {

// Docker Desktop, Colima and podman-docker select the engine by redirecting a symlink. /var/run is a
// symlink too, but a permanent one, so a default socket keeps its familiar name.
void follow_socket_links(plan::ExecutorSpec& spec) {
  const auto named = engine_socket(spec);
  std::error_code missing;
  const auto real = plan::fs::canonical(named, missing);
  if (!missing && real != named && "/var" + real.string() != named.string()) spec.socket = real;
}

// Compose reads natsctl's variables only for files on this host.
std::set<std::string> find_compose_variables(const plan::ExecutorSpec& spec) {
  const auto container = inspect_member(*make_engine(spec), spec.container);
  const auto service = container && *container ? compose_of(**container) : std::nullopt;
  std::set<std::string> names;
  for (const auto& file : service ? service->files : std::vector<plan::fs::path>()) {
    const auto text = base::read_or_empty(file);
    names.merge(base::variables_named_in(text));
    names.merge(inline_variables_in(text));
  }
  return names;
}

}  // namespace

Place locate_container(plan::ExecutorSpec& spec, const Place* earlier) {
  if (!spec.is_remote()) follow_socket_links(spec);
  auto place = locate_host(spec, earlier);
  const std::string engine = spec.type == "podman" ? "Podman" : "Docker";
  place.name =
      engine + (spec.is_remote() ? " on " + place.name : " at " + engine_socket(spec).string());
  if (earlier == nullptr && (!spec.is_remote() || !place.identity.empty()))
    place.variables = find_compose_variables(spec);

  // One machine can have several engines.
  const auto socket = engine_socket(spec).string();
  place.settings["the socket"] = socket;
  if (!spec.is_remote() && !place.identity.empty()) place.identity += ", " + socket;
  return place;
}

}  // namespace platform
