// SPDX-License-Identifier: Apache-2.0
#include "controller/admission.h"

#include "base/base64.h"
#include "base/workers.h"
#include "controller/decision.h"
#include "controller/eviction_loss.h"
#include "controller/pod_monitoring.h"
#include "manifests/workload_checks.h"
#include "playbook/maintenance.h"

#include <algorithm>

#include <fmt/format.h>

namespace controller {

namespace {

using base::Json;

constexpr int kForbidden = 403;
constexpr int kTooManyRequests = 429;  // eviction clients retry on this status

Json admitted() {
  return Json::object({{"allowed", true}});
}

Json denied(int code, const std::string& message) {
  return Json::object(
      {{"allowed", false}, {"status", Json::object({{"code", code}, {"message", message}})}});
}

bool record_request_and_check_timeout(const platform::Pod& pod, const Admission& admission) {
  return admission.evictions.request(pod.uid, admission.is_on_draining_node(pod), admission.now);
}

Json review_eviction(const std::string& name,
                     const Workload& workload,
                     const Admission& admission) {
  const auto pod = std::ranges::find(workload.pods, name, &platform::Pod::name);
  if (pod == workload.pods.end() || !workload.unmanaged_reason().empty()) return admitted();

  // A starting Pod may already hold the only replica of a stream. Any other unready Pod is safe to
  // evict.
  const auto& status = workload.status;
  const bool is_evicting = status.state == platform::ControllerState::evicting ||
                           (has_rollout_stopped(workload) && workload.record &&
                            workload.record->playbook == playbook::kEviction);
  const bool is_rejoining = !pod->terminating && pod->running && is_evicting;
  if (!pod->is_serving() && !is_rejoining) return admitted();

  const bool is_prepared =
      status.prepared == pod->uid && std::ranges::all_of(workload.pods, &platform::Pod::is_serving);
  if (record_request_and_check_timeout(*pod, admission) || is_prepared) {
    const auto hold = fetch_eviction_hold(workload, *pod);
    return hold.empty() ? admitted() : denied(kTooManyRequests, hold);
  }
  return denied(kTooManyRequests,
                fmt::format("{} is not safe to evict yet. {}",
                            name,
                            status.state == platform::ControllerState::current
                                ? "natsctl is draining the Pod."
                                : status.text()));
}

// Keeps the last controller replica running while a NATS Pod is on the same node. A
// PodDisruptionBudget would also do that, but would block the drain of the last node forever.
Json review_own_eviction(const std::string& name, const Admission& admission) {
  const auto replicas = admission.find_replicas(name);
  const auto own = std::ranges::find(replicas, name, &platform::Pod::name);
  if (own == replicas.end() || !own->is_serving()) return admitted();

  // Among replicas on the same node, the one whose name sorts last is evicted last.
  const auto takes_over = [&](const platform::Pod& other) {
    return other.is_serving() && (other.node_name != own->node_name || other.name > name);
  };
  const auto has_member_here = [&](const Workload& workload) {
    return std::ranges::any_of(workload.pods, [&](const auto& pod) {
      return pod.is_serving() && pod.node_name == own->node_name;
    });
  };
  if (std::ranges::any_of(replicas, takes_over) ||
      std::ranges::none_of(admission.workloads, has_member_here) ||
      record_request_and_check_timeout(*own, admission))
    return admitted();
  return denied(kTooManyRequests,
                "This is the last natsctl controller replica, and a NATS Pod is still running on "
                "the same node.");
}

// A Scale object omits a count of zero. Scaling to zero is allowed, because no server keeps running
// without the others' data.
Json review_scale_down(const Json& request, const Workload& workload, const Admission& admission) {
  const auto count = request["object"]["spec"]["replicas"].integer();
  auto response = admitted();
  if (count == 0 || count >= request["oldObject"]["spec"]["replicas"].integer()) return response;

  std::vector<std::string> holders;
  std::vector<std::string> leaving;
  std::vector<std::string> warnings;
  auto pods = workload.pods;
  std::erase_if(pods, [&](const auto& pod) { return workload.set.index_of(pod.name) < count; });
  const auto counts = base::map_concurrently(pods, pods.size() + 1, admission.count_streams);
  for (const auto& pod : pods) {
    const auto& streams = counts[leaving.size()];
    leaving.push_back(pod.name);
    if (!streams && pod.is_serving())
      return denied(kForbidden,
                    fmt::format("natsctl cannot read /jsz on {}, which may still host streams. Try "
                                "again, or remove the label {} to skip this check.",
                                pod.name,
                                platform::kControllerLabel));
    if (!streams)
      warnings.push_back(
          fmt::format("natsctl cannot determine whether {} hosts any streams", pod.name));
    if (streams && *streams > 0) holders.push_back(pod.name);
  }

  if (!warnings.empty()) response.set("warnings", warnings);
  if (holders.empty()) return response;
  const auto refusal = manifests::refuse_scale_down(workload.set, holders, leaving);
  return denied(kForbidden, refusal.what + " " + refusal.remedy);
}

// Kubernetes adds `rollingUpdate` as a default, but does not remove it when a server-side apply sets
// OnDelete, and then rejects the result. Validating webhooks never see such an invalid object.
// Source: kubernetes issue 100151.
void drop_rolling_update(const Json& request, Json& response) {
  const auto set = platform::read_stateful_set(request["object"], {});
  if (!platform::is_managed_by_controller(set) || set.strategy != platform::kOnDelete ||
      set.object["spec"]["updateStrategy"]["rollingUpdate"].is_null())
    return;
  response.set("patchType", "JSONPatch");
  response.set("patch",
               base::to_base64(R"([{"op":"remove","path":"/spec/updateStrategy/rollingUpdate"}])"));
}

}  // namespace

Json answer_review(const Json& review, const Admission& admission) {
  const auto& request = review["request"];
  const bool is_eviction = request["subResource"].text() == "eviction";
  const auto name =
      is_eviction ? platform::stateful_set_of(request["name"].text()) : request["name"].text();
  const bool is_dry_run =
      is_eviction && (request["dryRun"].boolean() ||
                      !request["object"]["deleteOptions"]["dryRun"].items().empty());

  auto response = is_eviction && !is_dry_run
                      ? review_own_eviction(request["name"].text(), admission)
                      : admitted();
  for (const auto& workload : admission.workloads) {
    if (is_dry_run || workload.set.name != name ||
        workload.set.object["metadata"]["namespace"] != request["namespace"])
      continue;
    response = is_eviction ? review_eviction(request["name"].text(), workload, admission)
                           : review_scale_down(request, workload, admission);
  }

  drop_rolling_update(request, response);
  response.set("uid", request["uid"]);
  return Json::object(
      {{"apiVersion", "admission.k8s.io/v1"}, {"kind", "AdmissionReview"}, {"response", response}});
}

base::Result<std::int64_t> fetch_stream_count(const platform::Pod& pod) {
  return TRY(fetch_endpoint(pod, "/jsz"))["streams"].integer();
}

}  // namespace controller
