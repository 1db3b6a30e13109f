// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/pod_place.h"

#include "base/injected.h"
#include "base/process.h"
#include "base/redact.h"
#include "platform/hosts.h"
#include "platform/kubernetes/api_proxy.h"
#include "platform/kubernetes/kubectl.h"
#include "platform/kubernetes/pod.h"

namespace platform {

using base::Json;

Place locate_pod(plan::ExecutorSpec& spec, const Place* earlier) {
  const auto proxy = ApiProxy::of(spec);
  if (earlier != nullptr) {
    auto settings = earlier->settings;
    proxy->select(settings[kContextSetting], settings[kNamespaceSetting]);
  }
  const auto where = proxy->location();
  if (!where) return {};

  Place place{.name = "namespace " + where->name_space,
              .settings = {{kNamespaceSetting, where->name_space}}};
  if (where->has_kubeconfig) {
    place.name = "context " + where->context + ", " + place.name;
    place.settings[kContextSetting] = where->context;
    place.settings["the API server"] = base::redacted_url(where->server);
  }
  const auto name = stateful_set_of(spec.pod);
  if (const auto set = Kubectl(spec).get("statefulset", name, Age::recent))
    place.identity = "StatefulSet " + (*set)["metadata"]["uid"].text();
  return place;
}

// Of several files, the first one that has a context, a cluster or `current-context` wins.
// Source: kubernetes.io/docs/concepts/configuration/organize-cluster-access-kubeconfig
KubeContext read_kube_context(const std::string& files, const std::string& name) {
  if (base::Injected<Hosts>::get() != nullptr) return {};
  base::Command view{.argv = kubectl_command({.context = name}),
                     .environment = {{"KUBECONFIG", files}},
                     .separate_stderr = true};
  view.argv.insert(view.argv.end(), {"config", "view", "--minify", "--flatten", "-o", "json"});
  const auto result = base::run_command(view);
  const auto config = result ? Json::parse(result->output) : result.error();
  if (!config || (*config)["clusters"].items().empty()) return {};

  auto kept = Json::object();
  for (const auto* key : {"apiVersion", "kind", "current-context", "contexts", "clusters"})
    kept.set(key, (*config)[key]);
  return {
      .name = kept["current-context"].text(),
      .server = base::redacted_url(kept["clusters"].items().front()["cluster"]["server"].text()),
      .kubeconfig = kept.dump()};
}

KubeContext missing_kube_context(const std::string& name) {
  const auto current = name + " (it has changed since the natsctl run began)";
  return {.kubeconfig =
              Json::object({{"apiVersion", "v1"}, {"kind", "Config"}, {"current-context", current}})
                  .dump()};
}

}  // namespace platform
