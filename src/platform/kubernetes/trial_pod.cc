// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/trial_pod.h"

#include "platform/kubernetes/pod_template_parts.h"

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
  return Json::object(
      {{"apiVersion", "v1"},
       {"kind", "Pod"},
       {"metadata",
        Json::object(
            {{"name", trial.name}, {"labels", Json::object({{kTrialLabel, trial.target_pod}})}})},
       {"spec", spec}});
}

}  // namespace platform
