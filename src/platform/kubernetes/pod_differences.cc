// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/pod_differences.h"

#include "platform/kubernetes/pod_template_parts.h"

#include <regex>
#include <utility>

#include <fmt/core.h>

namespace platform {

namespace {

using base::Json;

const Json* find_named(const Json& list, const std::string& name) {
  for (const auto& item : list.items()) {
    if (item["name"].text() == name) return &item;
  }
  return nullptr;
}

// Returns the name of another container that can write to the volume.
std::string find_writer(const Json& spec, const std::string& volume, const std::string& server) {
  for (const auto* kind : {"initContainers", "containers"}) {
    for (const auto& container : spec[kind].items()) {
      const auto* mount = find_named(container["volumeMounts"], volume);
      if (mount && !(*mount)["readOnly"].boolean() && container["name"].text() != server)
        return container["name"].text();
    }
  }
  return {};
}

}  // namespace

base::Result<Json> preview_member(Kubectl& kubectl,
                                  const StatefulSet& set,
                                  const std::string& pod) {
  auto metadata = set.object["spec"]["template"]["metadata"];
  metadata.set("name", pod.empty() ? set.name + "-preview" : pod);
  auto spec = set.object["spec"]["template"]["spec"];
  auto volumes = spec["volumes"];
  for (const auto& claim : set.object["spec"]["volumeClaimTemplates"].items()) {
    const auto& name = claim["metadata"]["name"];
    volumes.push(Json::object(
        {{"name", name}, {"persistentVolumeClaim", Json::object({{"claimName", name}})}}));
  }
  spec.set("volumes", volumes);
  return kubectl.try_create(Json::object(
      {{"apiVersion", "v1"}, {"kind", "Pod"}, {"metadata", metadata}, {"spec", spec}}));
}

PodDifferences::PodDifferences(const StatefulSet& set, std::string container, Json member_spec)
    : container_(std::move(container)),
      template_spec_(set.object["spec"]["template"]["spec"]),
      member_spec_(std::move(member_spec)) {}

PodDifferences PodDifferences::fetch(Kubectl& kubectl,
                                     const StatefulSet& set,
                                     const std::string& container,
                                     const std::string& member) {
  auto pod = preview_member(kubectl, set);
  if (!pod) pod = kubectl.get("pod", member);
  return {set, container, pod ? (*pod)["spec"] : Json()};
}

std::string PodDifferences::explain_file(const plan::fs::path& file) const {
  const auto& server = container_in(template_spec_, container_);
  const auto path = (server["workingDir"].text("/") / file).lexically_normal();
  const auto* injected = find_mount(container_in(member_spec_, container_), path);
  if (injected && !find_named(server["volumeMounts"], (*injected)["name"].text()))
    return fmt::format(
        "{} is on the injected volume {}", path.string(), (*injected)["name"].text());

  if (const auto* mount = find_mount(server, path)) {
    const auto name = (*mount)["name"].text();
    const auto* volume = find_named(template_spec_["volumes"], name);
    // A volume that the template does not list comes from volumeClaimTemplates.
    if (!volume || is_persistent_volume(*volume))
      return fmt::format("{} is on the persistent volume {}", path.string(), name);
    if (volume->find("configMap") || volume->find("secret") || volume->find("projected")) return {};
    for (const auto* spec : {&template_spec_, &member_spec_}) {
      if (const auto writer = find_writer(*spec, name, container_); !writer.empty())
        return fmt::format("{} may be written by container {}", path.string(), writer);
    }
  }
  return {};
}

std::string PodDifferences::explain_variable(const std::string& name) const {
  const auto& server = container_in(template_spec_, container_);
  const auto& admitted = container_in(member_spec_, container_);
  if (const auto* variable = find_named(server["env"], name)) {
    const auto field = (*variable)["valueFrom"]["fieldRef"]["fieldPath"].text();
    // Only labels and annotations have a subscript.
    return field.ends_with(']') ? fmt::format("${} is set from {}", name, field) : "";
  }
  if (find_named(admitted["env"], name) ||
      admitted["envFrom"].items().size() > server["envFrom"].items().size())
    return fmt::format("${} may be an injected variable", name);
  return {};
}

// A missing file can also cause "is a directory", because a subPath of an empty volume is mounted
// as a directory. Source: Go's fs.PathError; nats-server conf/parse.go.
std::string PodDifferences::explain_failure(const std::string& output) const {
  static const std::regex kFile(R"(([^\s"']+)'?: ([Nn]o such file or directory|is a directory))");
  static const std::regex kVariable("variable reference for '([^']+)'");
  constexpr std::size_t kMaxOutputBytes = 2000;
  const auto text = output.substr(0, kMaxOutputBytes);
  std::smatch match;
  const bool is_variable = std::regex_search(text, match, kVariable);
  if (!is_variable && !std::regex_search(text, match, kFile)) return {};
  auto difference = is_variable ? explain_variable(match.str(1)) : explain_file(match.str(1));
  const auto wrapper = read_server_command(container_in(template_spec_, container_)).wrapper;
  if (!difference.empty() || wrapper.empty()) return difference;
  return fmt::format(
      "{}{} may be provided by the command {}", is_variable ? "$" : "", match.str(1), wrapper);
}

}  // namespace platform
