// SPDX-License-Identifier: Apache-2.0
#include "controller/workload.h"

#include "base/text.h"
#include "base/user_name.h"
#include "config/access.h"
#include "controller/earlier_status.h"
#include "controller/mounted_config.h"
#include "platform/kubernetes/stateful_set_client.h"
#include "platform/kubernetes/template_sources.h"

#include <algorithm>

#include <fmt/format.h>

namespace controller {

namespace {

using platform::Pod;
using platform::ServerSource;

constexpr std::string_view kVersionsSeparator = ";sources=";

// `kubectl delete --cascade=orphan` releases the Pods, and the next StatefulSet adopts them.
bool is_member(const base::Json& pod, const std::string& set) {
  return platform::belongs_to(pod, set) || pod["metadata"]["ownerReferences"].items().empty();
}

// A Pod on a dead node stays beyond its grace period.
bool is_leaving(const base::Json& pod, const std::string& set, base::WallTime now) {
  const auto deadline = base::parse_time(pod["metadata"]["deletionTimestamp"].text());
  return deadline && now < *deadline && platform::belongs_to(pod, set);
}

bool was_created_with_files(platform::Kubectl& kubectl, const Workload& workload, const Pod& pod) {
  return std::ranges::all_of(workload.sources, [&](const ServerSource& source) {
    return source.files.empty() ||
           platform::is_unchanged_since_creation(kubectl, source.object, pod);
  });
}

// The kubelet resolves the variables whenever it starts the container.
bool has_started_with_variables(platform::Kubectl& kubectl,
                                const Workload& workload,
                                const Pod& pod) {
  const auto started = base::parse_time(pod.started_text);
  return started && std::ranges::all_of(workload.sources, [&](const ServerSource& source) {
           if (source.variables.empty()) return true;
           const auto changed = kubectl.change_time(source.object);
           return changed && *changed <= *started;
         });
}

// A server that the controller sees for the first time is assumed to have the present variables, so
// that installing the controller restarts nothing.
void track_servers(platform::Kubectl& kubectl, Workload& workload) {
  auto& history = workload.history;
  const auto variables = short_digest(workload.inputs.to_json()["variables"]);
  const auto previous = std::exchange(history.variables, variables);
  std::erase_if(history.servers, [&](const auto& one) { return !workload.set.has_pod(one.first); });
  workload.status.outdated_containers.clear();
  for (const auto& pod : workload.pods) {
    if (!pod.running) continue;
    auto& server = history.servers[pod.name];
    if (std::exchange(server.container, pod.container_id) != pod.container_id) {
      const bool is_current = previous.empty() || previous == variables ||
                              has_started_with_variables(kubectl, workload, pod);
      server.variables = is_current ? variables : "";
    }
    if (server.variables != variables)
      workload.status.outdated_containers.push_back(pod.container_id);
    if (server.certificates != workload.certificates.digest &&
        (!workload.has_new_files || was_created_with_files(kubectl, workload, pod))) {
      server.certificates = workload.certificates.digest;
      server.expiry = workload.certificates.expiry;
    }
  }
}

}  // namespace

std::string Workload::desired() const {
  return platform::desired_state_of(set) +
         (versions.empty() ? "" : std::string(kVersionsSeparator) + versions);
}

std::string Workload::revision() const {
  return set.revision + ";" + short_digest(inputs.to_json());
}

const History::Stop* Workload::stop() const {
  return history.stop && history.stop->desired == desired() ? &*history.stop : nullptr;
}

bool Workload::is_status_fresh() const {
  return set.is_observed && published.desired == desired() &&
         published.generation == set.object["metadata"]["generation"].integer();
}

std::string Workload::unmanaged_reason() const {
  if (set.object["metadata"].find("deletionTimestamp")) return "The StatefulSet is being deleted.";
  if (history.has_newer_format)
    return "Update the controller. A newer one has stored its state here, in a newer format.";
  if (set.image.empty()) return "No container is named nats or uses a nats image.";
  if (set.strategy != platform::kOnDelete)
    return "Set the update strategy to OnDelete. Until then, Kubernetes updates the Pods itself.";
  return other_user.empty() ? "" : "A run started by " + other_user + " has not finished.";
}

std::vector<std::string> Workload::outdated_pods() const {
  std::vector<std::string> names;
  for (const auto& pod : pods) {
    if (!pod.uid.empty() && (pod.revision != set.revision ||
                             std::ranges::contains(status.outdated_containers, pod.container_id)))
      names.push_back(pod.name);
  }
  return names;
}

bool Workload::has_reloader() const {
  return std::ranges::any_of(pods, [](const Pod& pod) {
    return !platform::container_in(pod.object["spec"], "reloader").is_null();
  });
}

bool is_crash_looping(const Pod& pod, base::WallTime now) {
  constexpr auto kShortRun = std::chrono::minutes(2);
  if (pod.ready || pod.terminating || pod.restarts < 2) return false;
  const auto server = platform::server_container(pod.object["spec"]);
  const auto& status = platform::container_status(pod.object, server);
  const auto began = base::parse_time(status["lastState"]["terminated"]["startedAt"].text());
  const auto ended = base::parse_time(status["lastState"]["terminated"]["finishedAt"].text());
  const auto started = base::parse_time(pod.started_text);
  return pod.reason == "CrashLoopBackOff" || (began && ended && *ended - *began < kShortRun &&
                                              (!started || now - *started < kShortRun));
}

Workload read_workload(const base::Json& object,
                       const base::Json& pods,
                       const std::string& user,
                       base::WallTime now) {
  const auto container = platform::server_container(object["spec"]["template"]["spec"]);
  Workload workload{.set = platform::read_stateful_set(object, container)};
  const auto& set = workload.set;
  workload.status = workload.published = platform::read_controller_status(set);
  workload.history = History::read(workload.status.history);
  if (const auto at = workload.status.desired.rfind(kVersionsSeparator); at != std::string::npos)
    workload.versions = workload.status.desired.substr(at + kVersionsSeparator.size());
  for (int index = 0; index < set.replicas; ++index)
    workload.pods.push_back({.name = set.pod_name(index)});
  for (const auto& one : pods.items()) {
    const auto name = one["metadata"]["name"].text();
    if (const auto pod = std::ranges::find(workload.pods, name, &Pod::name);
        pod != workload.pods.end()) {
      if (is_member(one, set.name)) *pod = platform::read_pod(one, container);
    } else if (is_leaving(one, set.name, now)) {
      workload.leaving.push_back(name);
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

base::Result<void> examine_sources(platform::Kubectl& kubectl, Workload& workload) {
  const auto& pod_template = workload.set.object["spec"]["template"];
  workload.sources = TRY(platform::read_server_sources(kubectl, pod_template["spec"]));
  const auto config = read_mounted_config(kubectl, pod_template, workload.sources);
  workload.inputs = read_inputs(
      pod_template["spec"], workload.sources, config ? config::access_text(*config) : "");
  workload.certificates = read_certificates(workload.sources);
  std::vector<std::string> all;
  std::vector<std::string> mounted;
  for (const auto& source : workload.sources) {
    all.push_back(source.object["metadata"]["resourceVersion"].text());
    if (!source.files.empty()) mounted.push_back(all.back());
  }
  workload.versions = base::join(all, ",");
  workload.files = base::join(mounted, ",");
  migrate_earlier_status(workload);

  auto& loaded = workload.status.loaded_files;
  if (loaded != workload.files && std::ranges::all_of(workload.pods, [&](const Pod& pod) {
        return was_created_with_files(kubectl, workload, pod);
      }))
    loaded = workload.files;
  workload.has_new_files = loaded != workload.files;
  track_servers(kubectl, workload);
  workload.is_reloadable = workload.status.outdated_containers.empty() &&
                           std::ranges::all_of(workload.pods, [&](const Pod& pod) {
                             return pod.running && !pod.terminating &&
                                    !is_crash_looping(pod, base::wall_now()) &&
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
