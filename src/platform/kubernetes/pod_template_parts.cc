// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/pod_template_parts.h"

#include <vector>

namespace platform {

namespace {

using base::Json;

// Replaces persistent volumes by empty directories, which suffice for Pods that are not members.
Json without_claims(const Json& volumes) {
  auto result = Json::array();
  for (const auto& volume : volumes.items()) {
    const bool is_persistent = !volume["persistentVolumeClaim"].is_null() ||
                               !volume["ephemeral"].is_null() || !volume["csi"].is_null();
    result.push(is_persistent
                    ? Json::object({{"name", volume["name"]}, {"emptyDir", Json::object()}})
                    : volume);
  }
  return result;
}

void copy(Json& to, const Json& from, const std::vector<std::string>& keys) {
  for (const auto& key : keys) {
    if (const auto* value = from.find(key)) to.set(key, *value);
  }
}

}  // namespace

PodTemplateParts copy_pod_template(const StatefulSet& set, const std::string& container) {
  const auto& pods = set.object["spec"]["template"]["spec"];
  const auto& model = container_in(pods, container);
  PodTemplateParts parts{
      .container = Json::object(),
      .spec = Json::object({{"restartPolicy", "Never"}, {"automountServiceAccountToken", false}})};
  copy(parts.container,
       model,
       {"env", "envFrom", "securityContext", "imagePullPolicy", "volumeMounts", "resources"});
  // Keep the binary of the template's command, which overrides the entry point of the image.
  const auto command = model["command"].texts();
  if (!command.empty())
    parts.container.set("command", Json(std::vector<std::string>{command.front()}));
  auto volumes = without_claims(pods["volumes"]);
  for (const auto& claim : set.object["spec"]["volumeClaimTemplates"].items())
    volumes.push(Json::object({{"name", claim["metadata"]["name"]}, {"emptyDir", Json::object()}}));
  parts.spec.set("volumes", volumes);
  copy(parts.spec,
       pods,
       {"imagePullSecrets",
        "serviceAccountName",
        "securityContext",
        "runtimeClassName",
        "hostUsers",
        "resources",
        "tolerations",
        "nodeSelector"});
  if (const auto* nodes = pods["affinity"].find("nodeAffinity"))
    parts.spec.set("affinity", Json::object({{"nodeAffinity", *nodes}}));
  return parts;
}

}  // namespace platform
