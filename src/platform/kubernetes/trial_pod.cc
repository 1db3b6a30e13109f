// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/trial_pod.h"

#include "base/digest.h"
#include "platform/kubernetes/pod_template_parts.h"

#include <fmt/format.h>
#include <unistd.h>

namespace platform {

namespace {

using base::Json;

constexpr int kMaxLifetimeSeconds =
    900;  // max lifetime if it is not deleted; a trial takes seconds

// Sets the existing CPU and memory requests and limits of a container or Pod to what a trial needs.
void shrink_resources(Json& owner) {
  static const auto amounts =
      Json::object({{"requests", Json::object({{"cpu", "10m"}, {"memory", "32Mi"}})},
                    {"limits", Json::object({{"cpu", "250m"}, {"memory", "256Mi"}})}});
  if (!owner.find("resources")) return;

  auto small = Json::object();
  for (const auto* kind : {"cpu", "memory"}) {
    const auto add = [&](const char* bound) {
      auto of_bound = small[bound];
      of_bound.set(kind, amounts[bound][kind]);
      small.set(bound, std::move(of_bound));
    };
    const bool has_limit = owner["resources"]["limits"].find(kind) != nullptr;
    if (has_limit) add("limits");
    // Kubernetes defaults a missing request to the limit.
    if (has_limit || owner["resources"]["requests"].find(kind)) add("requests");
  }
  owner.set("resources", std::move(small));
}

// Replaces downward API variables with the values they have in `pod`, so that the config has the
// same values and digest as in that Pod.
Json with_identity(const Json& variables, const StatefulSet& set, const std::string& pod) {
  auto fields = Json::object(
      {{"metadata.name", pod},
       {"metadata.labels['statefulset.kubernetes.io/pod-name']", pod},
       {"metadata.labels['apps.kubernetes.io/pod-index']", std::to_string(ordinal_of(pod))}});
  for (const auto* kind : {"labels", "annotations"}) {
    for (const auto& [key, value] : set.object["spec"]["template"]["metadata"][kind].fields())
      fields.set(fmt::format("metadata.{}['{}']", kind, key), value);
  }
  auto result = Json::array();
  for (const auto& variable : variables.items()) {
    const auto* value = fields.find(variable["valueFrom"]["fieldRef"]["fieldPath"].text());
    result.push(value ? Json::object({{"name", variable["name"]}, {"value", *value}}) : variable);
  }
  return result;
}

}  // namespace

Json trial_pod(const StatefulSet& set, const Trial& trial) {
  auto [container, spec] = copy_pod_template(set, trial.container);
  if (trial.size == Trial::Size::small) {
    shrink_resources(container);
    shrink_resources(spec);
  }
  if (container.find("env"))
    container.set("env", with_identity(container["env"], set, trial.target_pod));
  container.set("name", kTrialContainer);
  container.set("image", trial.image);
  container.set("args", Json(trial.args));

  spec.set("activeDeadlineSeconds", kMaxLifetimeSeconds);
  spec.set("terminationGracePeriodSeconds", 0);
  spec.set("containers", Json(Json::Array{container}));
  if (!trial.node_name.empty()) spec.set("nodeName", trial.node_name);

  // Identical trials from one natsctl process get the same name.
  const auto digest = base::sha256(fmt::format("{} {}", ::getpid(), spec.dump()));
  const auto name = fmt::format("natsctl-trial-{}-{}", trial.target_pod, digest.substr(0, 6));
  const auto meta =
      Json::object({{"name", name}, {"labels", Json::object({{kTrialLabel, trial.target_pod}})}});
  return Json::object(
      {{"apiVersion", "v1"},
       {"kind", "Pod"},
       {"metadata", with_eviction_metadata(meta, "Pod", trial.target_pod, trial.target_uid)},
       {"spec", spec}});
}

std::vector<std::string> version_arguments(const StatefulSet& set, const std::string& container) {
  const auto& model = container_in(set.object["spec"]["template"]["spec"], container);
  auto words = read_server_command(model).flags;
  words.insert(words.begin(), "-v");
  return words;
}

}  // namespace platform
