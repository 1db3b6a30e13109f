// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/pod_template_parts.h"

#include <algorithm>
#include <regex>
#include <vector>

namespace platform {

namespace {

using base::Json;

// Replaces persistent volumes by empty directories, which suffice for Pods that are not members.
Json without_claims(const Json& volumes) {
  auto result = Json::array();
  for (const auto& volume : volumes.items()) {
    result.push(is_persistent_volume(volume)
                    ? Json::object({{"name", volume["name"]}, {"emptyDir", Json::object()}})
                    : volume);
  }
  return result;
}

void copy_fields(Json& to, const Json& from, const std::vector<std::string>& keys) {
  for (const auto& key : keys) {
    if (const auto* value = from.find(key)) to.set(key, *value);
  }
}

}  // namespace

// Read-only CSI volumes do not count, because they provide secrets and certificates.
bool is_persistent_volume(const Json& volume) {
  return volume.find("persistentVolumeClaim") || volume.find("ephemeral") ||
         (volume.find("csi") && !volume["csi"]["readOnly"].boolean());
}

ServerCommand read_server_command(const Json& container) {
  auto words = container["command"].texts();
  if (words.empty()) words.emplace_back();
  for (auto& argument : container["args"].texts())
    words.push_back(std::move(argument));

  const auto program = plan::fs::path(words.front()).filename();
  if (program == "sh" || program == "bash" || program == "ash") {
    static const std::regex kAbsolutePath(R"((?:^|\s)(/\S*/nats-server)\s+-)");
    std::smatch match;
    const bool has_path = std::regex_search(words.back(), match, kAbsolutePath);
    return {.wrapper = words.front(), .binary = has_path ? match.str(1) : "nats-server"};
  }

  // Stop at the first flag, because a later match may be a value, as in `--name nats-server`.
  auto server = std::ranges::find_if(words, [](const std::string& word) {
    return word.ends_with("nats-server") || (word.starts_with('-') && word != "--");
  });
  const bool is_named = server != words.end() && !server->starts_with('-');
  if (words.front().empty()) return {.flags = {is_named ? std::next(server) : server, words.end()}};
  // The arguments of an unknown script cannot be interpreted as server flags.
  if (!is_named) return {.binary = words.front()};
  return {.wrapper = server == words.begin() ? "" : words.front(),
          .binary = *server,
          .flags = {std::next(server), words.end()}};
}

PodTemplateParts copy_pod_template(const StatefulSet& set, const std::string& container) {
  const auto& pods = set.object["spec"]["template"]["spec"];
  const auto& model = container_in(pods, container);
  PodTemplateParts parts{
      .container = Json::object(),
      .spec = Json::object({{"restartPolicy", "Never"}, {"automountServiceAccountToken", false}})};

  copy_fields(parts.container,
              model,
              {"env",
               "envFrom",
               "securityContext",
               "imagePullPolicy",
               "volumeMounts",
               "resources",
               "workingDir"});
  if (const auto binary = read_server_command(model).binary; !binary.empty())
    parts.container.set("command", Json(std::vector<std::string>{binary}));

  auto volumes = without_claims(pods["volumes"]);
  for (const auto& claim : set.object["spec"]["volumeClaimTemplates"].items())
    volumes.push(Json::object({{"name", claim["metadata"]["name"]}, {"emptyDir", Json::object()}}));
  parts.spec.set("volumes", volumes);

  copy_fields(parts.spec,
              pods,
              {"imagePullSecrets",
               "serviceAccountName",
               "securityContext",
               "runtimeClassName",
               "hostUsers",
               "resources",
               "dnsPolicy",
               "dnsConfig",
               "hostAliases",
               "enableServiceLinks",
               "schedulerName",
               "tolerations",
               "nodeSelector"});
  if (const auto* nodes = pods["affinity"].find("nodeAffinity"))
    parts.spec.set("affinity", Json::object({{"nodeAffinity", *nodes}}));
  return parts;
}

}  // namespace platform
