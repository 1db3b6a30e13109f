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

}  // namespace

Json trial_pod(const StatefulSet& set, const Trial& trial) {
  auto [container, spec] = copy_pod_template(set, trial.container);
  container.set("name", kTrialContainer);
  container.set("image", trial.image);
  container.set("args", Json(trial.args));
  spec.set("activeDeadlineSeconds", kMaxLifetimeSeconds);
  spec.set("terminationGracePeriodSeconds", 0);
  spec.set("containers", Json(Json::Array{container}));
  if (!trial.node_name.empty()) spec.set("nodeName", trial.node_name);
  // Equal trials have the same name.
  const auto digest = base::sha256(fmt::format("{} {}", ::getpid(), spec.dump()));
  const auto name = fmt::format("natsctl-trial-{}-{}", trial.target_pod, digest.substr(0, 6));
  return Json::object(
      {{"apiVersion", "v1"},
       {"kind", "Pod"},
       {"metadata",
        Json::object(
            {{"name", name}, {"labels", Json::object({{kTrialLabel, trial.target_pod}})}})},
       {"spec", spec}});
}

std::vector<std::string> version_arguments(const StatefulSet& set, const std::string& container) {
  const auto& model = container_in(set.object["spec"]["template"]["spec"], container);
  auto words = model["command"].texts();
  for (auto& argument : model["args"].texts())
    words.push_back(std::move(argument));
  if (!words.empty() && words.front().ends_with("nats-server")) words.erase(words.begin());
  // The arguments of a script may mean anything.
  if (!words.empty() && !words.front().starts_with('-')) words.clear();
  words.insert(words.begin(), "-v");
  return words;
}

}  // namespace platform
