// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/temporary_pod.h"

#include "platform/kubernetes/pod_template_parts.h"

namespace platform {

namespace {

using base::Json;

constexpr const char* kDirectoryVolume = "natsctl-folder";
constexpr const char* kFilesVolume = "natsctl-files";

Json labels_of(const TemporaryPod& temporary) {
  return Json::object({{kTemporaryLabel, temporary.name}});
}

Json meta_of(const StatefulSet& set, const TemporaryPod& temporary) {
  const auto owner = Json::object({{"apiVersion", "apps/v1"},
                                   {"kind", "StatefulSet"},
                                   {"name", set.name},
                                   {"uid", set.object["metadata"]["uid"]}});
  return Json::object({{"name", temporary.name},
                       {"labels", labels_of(temporary)},
                       {"ownerReferences", Json(Json::Array{owner})}});
}

}  // namespace

Json secret_of(const StatefulSet& set, const TemporaryPod& temporary) {
  return Json::object(
      {{"apiVersion", "v1"}, {"kind", "Secret"}, {"metadata", meta_of(set, temporary)}});
}

// Publishes Pods that are not ready yet, because servers must connect to each other first.
Json service_of(const StatefulSet& set, const TemporaryPod& temporary) {
  return Json::object({{"apiVersion", "v1"},
                       {"kind", "Service"},
                       {"metadata", meta_of(set, temporary)},
                       {"spec",
                        Json::object({{"clusterIP", "None"},
                                      {"publishNotReadyAddresses", true},
                                      {"selector", labels_of(temporary)}})}});
}

Json pod_of(const StatefulSet& set, const TemporaryPod& temporary) {
  auto [container, spec] = copy_pod_template(set, temporary.container);
  const auto& template_spec = set.object["spec"]["template"]["spec"];
  container.set("name", temporary.container);
  container.set("image", temporary.image);
  container.set("args", Json(temporary.args));
  if (auto resources = container["resources"];
      temporary.uses_minimal_requests && !resources.is_null()) {
    resources.set("requests", Json::object({{"cpu", "10m"}, {"memory", "32Mi"}}));
    if (temporary.uses_minimal_limits)
      resources.set("limits", Json::object({{"cpu", "200m"}, {"memory", "192Mi"}}));
    container.set("resources", resources);
  }

  const auto drain = Json::object({{"command", Json::Array{"nats-server", "--signal", "ldm=1"}}});
  container.set("lifecycle", Json::object({{"preStop", Json::object({{"exec", drain}})}}));
  spec.set("activeDeadlineSeconds", std::int64_t{temporary.lifetime.count()});

  // A mounted Secret is read-only, but the server may need to write next to its config. Therefore
  // the files are mounted individually into a writable directory.
  auto mounts = container["volumeMounts"].is_null() ? Json::array() : container["volumeMounts"];
  mounts.push(Json::object({{"name", kDirectoryVolume}, {"mountPath", temporary.dir.string()}}));
  for (const auto& file : temporary.files) {
    mounts.push(Json::object({{"name", kFilesVolume},
                              {"mountPath", (temporary.dir / file).string()},
                              {"subPath", file},
                              {"readOnly", true}}));
  }
  container.set("volumeMounts", mounts);

  auto volumes = spec["volumes"];
  volumes.push(Json::object({{"name", kDirectoryVolume}, {"emptyDir", Json::object()}}));
  volumes.push(Json::object(
      {{"name", kFilesVolume}, {"secret", Json::object({{"secretName", temporary.name}})}}));
  spec.set("volumes", volumes);

  spec.set("containers", Json(Json::Array{container}));
  if (const auto* grace = template_spec.find("terminationGracePeriodSeconds"))
    spec.set("terminationGracePeriodSeconds", *grace);

  return Json::object(
      {{"apiVersion", "v1"},
       {"kind", "Pod"},
       {"metadata",
        with_eviction_metadata(
            meta_of(set, temporary), "Secret", temporary.name, temporary.secret_uid)},
       {"spec", spec}});
}

}  // namespace platform
