// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/kubernetes_discovery.h"

#include "base/contains.h"

#include <fmt/core.h>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Json;
using base::Result;

constexpr const char* kDefaultClusterDomain = "cluster.local";  // default cluster domain
constexpr int kDefaultMonitorPort = 8222;

// Returns the container named "nats", as in the official chart, else one with a NATS image.
std::string server_container(const Json& spec) {
  std::string result;
  for (const auto& container : spec["containers"].items()) {
    const auto image = container["image"].text();
    auto name = container["name"].text();
    if (name == "nats") return name;
    const auto last = image.substr(image.rfind('/') + 1);
    const bool is_server_image = last.starts_with("nats:") || last.starts_with("nats@") ||
                                 last.starts_with("nats-server:") ||
                                 last.starts_with("nats-server@");
    if (is_server_image && result.empty()) result = name;
  }
  return result;
}

DiscoveredPod make_discovered_pod(const StatefulSet& set,
                                  const Json& object,
                                  const std::string& container) {
  DiscoveredPod result{.pod = read_pod(object, container),
                       .container = container,
                       .host = {},
                       .ports = {},
                       .command = {}};
  const auto& container_spec = container_in(object["spec"], container);
  const auto service = set.object["spec"]["serviceName"].text();
  result.host = service.empty() ? result.pod.address
                                : fmt::format("{}.{}.{}.svc.{}",
                                              result.pod.name,
                                              service,
                                              object["metadata"]["namespace"].text(),
                                              kDefaultClusterDomain);
  for (const auto& port : container_spec["ports"].items()) {
    if (port["protocol"].text("TCP") == "TCP")
      result.ports.push_back(static_cast<int>(port["containerPort"].integer()));
  }
  if (!base::contains(result.ports, kDefaultMonitorPort))
    result.ports.push_back(kDefaultMonitorPort);
  result.command = container_spec["command"].texts();
  if (result.command.empty()) result.command = {"nats-server"};  // entry point of the image
  std::map<std::string, std::string> variables;
  for (const auto& variable : container_spec["env"].items()) {
    const bool is_name = variable["valueFrom"]["fieldRef"]["fieldPath"].text() == "metadata.name";
    if (is_name) variables[variable["name"].text()] = result.pod.name;
    if (variable["valueFrom"].is_null())
      variables[variable["name"].text()] = expanded(variable["value"].text(), variables);
  }
  for (const auto& argument : container_spec["args"].texts())
    result.command.push_back(expanded(argument, variables));
  return result;
}

}  // namespace

Result<std::vector<DiscoveredPod>> find_pods(Kubectl& kubectl,
                                             const std::string& stateful_set,
                                             const std::string& container) {
  const auto object = TRY(kubectl.get("statefulset", stateful_set));
  const auto name =
      container.empty() ? server_container(object["spec"]["template"]["spec"]) : container;
  const auto set = read_stateful_set(object, name);
  if (set.image.empty()) {
    return Error(
        ErrorCode::not_found,
        fmt::format(
            "StatefulSet {} has no container {}; set the server's container with --container",
            stateful_set,
            name.empty() ? "with a nats image" : name));
  }
  std::vector<DiscoveredPod> result;
  for (int ordinal = 0; ordinal < set.replicas; ++ordinal) {
    const auto discovered = make_discovered_pod(
        set, TRY(kubectl.get("pod", fmt::format("{}-{}", set.name, ordinal))), name);
    if (!discovered.pod.running)
      return Error(
          ErrorCode::refused,
          fmt::format("Pod {} is not running: {}", discovered.pod.name, discovered.pod.message));
    result.push_back(discovered);
  }
  return result;
}

}  // namespace platform
