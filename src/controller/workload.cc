// SPDX-License-Identifier: Apache-2.0
#include "controller/workload.h"

#include "base/text.h"
#include "base/user_name.h"
#include "platform/kubernetes/stateful_set_client.h"
#include "platform/kubernetes/template_sources.h"

#include <algorithm>

#include <fmt/format.h>

namespace controller {

namespace {

constexpr std::string_view kFilesSeparator = ";files=";

}  // namespace

std::string Workload::desired() const {
  return platform::desired_state_of(set) +
         (files.empty() ? "" : std::string(kFilesSeparator) + files);
}

bool Workload::is_status_fresh() const {
  return set.is_observed && status.desired == desired() &&
         status.generation == set.object["metadata"]["generation"].integer();
}

std::string Workload::unmanaged_reason() const {
  if (set.image.empty()) return "No container is named nats or uses a nats image.";
  if (set.strategy != platform::kOnDelete)
    return "Kubernetes is managing Pod updates itself. Set the update strategy to OnDelete.";
  return other_user.empty() ? "" : "A run started by " + other_user + " has not finished.";
}

std::vector<std::string> Workload::outdated_pods() const {
  std::vector<std::string> names;
  for (const auto& pod : pods) {
    if (!pod.uid.empty() && pod.revision != set.revision) names.push_back(pod.name);
  }
  return names;
}

Workload read_workload(const base::Json& object,
                       const base::Json& pods,
                       const std::string& user,
                       base::WallTime now) {
  const auto container = platform::server_container(object["spec"]["template"]["spec"]);
  Workload workload{.set = platform::read_stateful_set(object, container)};
  const auto& set = workload.set;
  workload.status = platform::read_controller_status(set);
  if (const auto at = workload.status.desired.rfind(kFilesSeparator); at != std::string::npos)
    workload.files = workload.status.desired.substr(at + kFilesSeparator.size());
  for (int index = 0; index < set.replicas; ++index) {
    auto& pod = workload.pods.emplace_back(platform::Pod{.name = set.pod_name(index)});
    for (const auto& one : pods.items()) {
      if (one["metadata"]["name"].text() == pod.name && platform::belongs_to(one, set.name))
        pod = platform::read_pod(one, container);
    }
  }

  // Ignore an invalid annotation here, because the next run reports it (run/leases.h).
  const auto document =
      base::Json::parse(object["metadata"]["annotations"][platform::kRunAnnotation].text());
  if (!document) return workload;
  if (auto record = run::record_from_json((*document)["record"]))
    workload.record = *std::move(record);

  const auto& lease = (*document)["lease"];
  const auto expires = base::parse_time(lease["expires"].text());
  const auto holder = expires && *expires > now ? lease["user"].text()
                      : workload.record         ? workload.record->user
                                                : user;
  if (holder != user) workload.other_user = holder;
  return workload;
}

base::Result<std::vector<Workload>> list_workloads(platform::Kubectl& kubectl,
                                                   std::vector<Workload>* released) {
  static const auto user = base::user_at_host();
  const auto sets = TRY(kubectl.list("statefulset"));
  std::vector<Workload> workloads;
  for (const auto& object : sets.items()) {
    const auto set = platform::read_stateful_set(object, {});
    if (platform::is_managed_by_controller(set)) {
      const auto pods = TRY(kubectl.list("pod", set.selector()));
      workloads.push_back(read_workload(object, pods, user, base::wall_now()));
    } else if (released != nullptr && !platform::read_controller_status(set).desired.empty()) {
      released->push_back(read_workload(object, {}, user, base::wall_now()));
    }
  }
  return workloads;
}

// Uses resource versions, because a digest in an annotation would reveal weak passwords.
base::Result<void> examine_files(platform::Kubectl& kubectl, Workload& workload) {
  const auto sources = TRY(platform::read_mounted_sources(kubectl, workload.set));
  std::vector<std::string> versions;
  for (const auto& source : sources)
    versions.push_back(source["metadata"]["resourceVersion"].text());
  workload.files = base::join(versions, ",");

  const auto has_started_with_files = [&](const platform::Pod& pod) {
    return std::ranges::all_of(sources, [&](const base::Json& source) {
      return platform::is_unchanged_since_creation(kubectl, source, pod);
    });
  };
  workload.has_new_files = workload.files != workload.status.loaded_files &&
                           !std::ranges::all_of(workload.pods, has_started_with_files);
  workload.is_reloadable = std::ranges::all_of(workload.pods, [&](const platform::Pod& pod) {
    return pod.running && !pod.terminating &&
           (pod.revision == workload.set.revision ||
            platform::differs_only_in_config(kubectl, workload.set, pod));
  });
  return {};
}

base::Result<bool> is_on_draining_node(platform::Kubectl& kubectl, const platform::Pod& pod) {
  const auto spec = TRY(kubectl.get("node", pod.node_name))["spec"];
  return spec["unschedulable"].boolean() ||
         std::ranges::any_of(spec["taints"].items(), [](const base::Json& taint) {
           const auto key = taint["key"].text();
           return key == "ToBeDeletedByClusterAutoscaler" ||
                  key.starts_with("karpenter.sh/disrupt");
         });
}

}  // namespace controller
