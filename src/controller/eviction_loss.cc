// SPDX-License-Identifier: Apache-2.0
#include "controller/eviction_loss.h"

#include "base/first_few.h"
#include "cluster/restart_risks.h"
#include "controller/decision.h"
#include "controller/pod_monitoring.h"
#include "findings/acceptances.h"
#include "plan/image_reference.h"
#include "platform/kubernetes/controller_status.h"

#include <algorithm>

#include <fmt/format.h>

namespace controller {

namespace {

using base::Json;

const findings::Kind kEvictionChangesVersion(
    {.id = "eviction-changes-version",
     .severity = findings::Severity::risk,
     .why = "The Pod would return with a version that has not passed natsctl's checks.",
     .explanation =
         "The Pod template has a new image, but its rollout was refused, has failed, or has not "
         "reached this Pod. The controller blocks the eviction until the Pod is updated, or you "
         "revert the image.\n\nAccept this risk if node drains must never wait beyond the eviction "
         "timeout. Only the controller reports it."});

// About 20,000 streams.
constexpr std::size_t kMaxStreamListBytes = 16 * 1024 * 1024;

bool has_store_on_volume(const platform::Pod& pod, const Json& jsz) {
  const auto store = jsz["config"]["store_dir"].text() + "/";
  const auto container = platform::server_container(pod.object["spec"]);
  return std::ranges::any_of(
      platform::persistent_directories(pod, container),
      [&](const auto& one) { return store.starts_with(one.ends_with('/') ? one : one + "/"); });
}

// Returns the risk of losing the stream's messages with the Pod, or nullptr.
const findings::Kind* risk_of_loss(const Json& stream, bool is_store_kept) {
  const auto& config = stream["config"];
  if (config["num_replicas"].integer() > 1 || stream["state"]["messages"].integer() == 0)
    return nullptr;
  if (config["storage"].text() == "memory") return &cluster::kMemoryOnlyData;
  return is_store_kept ? nullptr : &cluster::kStoreNotPersistent;
}

std::string fetch_loss_hold(const platform::StatefulSet& set, const platform::Pod& pod) {
  const auto totals = fetch_endpoint(pod, "/jsz");
  if (!totals) return {};
  const bool is_store_kept =
      (*totals)["storage"].integer() == 0 || has_store_on_volume(pod, *totals);
  if (is_store_kept && (*totals)["memory"].integer() == 0) return {};

  const findings::Acceptances accepted{platform::accepted_risks(set)};
  const auto jsz =
      fetch_endpoint(pod,
                     fmt::format("/jsz?accounts=true&streams=true&config=true&limit={}",
                                 (*totals)["accounts"].integer() + 1),
                     kMaxStreamListBytes);
  if (!jsz) {
    const auto& risk = is_store_kept ? cluster::kMemoryOnlyData : cluster::kStoreNotPersistent;
    if (accepted.covers(risk.id)) return {};
    return fmt::format("To evict {} anyway, {}. natsctl cannot list its streams, and some are {}.",
                       pod.name,
                       how_to_accept({risk.id}),
                       is_store_kept ? "in memory" : "not on a volume");
  }

  std::vector<std::string> streams;
  std::vector<std::string> risks;
  for (const auto& account : (*jsz)["account_details"].items()) {
    for (const auto& stream : account["stream_detail"].items()) {
      const auto path = [&](const char* key) {
        return account[key].text() + "/" + stream["name"].text();
      };
      const auto* risk = risk_of_loss(stream, is_store_kept);
      if (risk == nullptr || accepted.covers(risk->id, path("name")) ||
          accepted.covers(risk->id, path("id")))
        continue;
      streams.push_back(path("name"));
      risks.push_back(findings::entry_for({.id = risk->id, .subject = path("name")}));
    }
  }
  if (streams.empty()) return {};
  return fmt::format("Give {} more replicas or, to lose the messages, {}. {} has the only copy.",
                     base::first_few(streams, 3),
                     how_to_accept(risks),
                     pod.name);
}

}  // namespace

// Ignores the repository, and a digest that only one image has: an admission webhook may change both.
bool would_change_version(const Workload& workload, const platform::Pod& pod) {
  const auto& set = workload.set;
  const auto own = plan::split_image(pod.image);
  const auto next = plan::split_image(set.image);
  const bool has_digests = !own.digest.empty() && !next.digest.empty();
  return pod.revision != set.revision &&
         (has_digests ? own.digest != next.digest : own.tag != next.tag) &&
         !findings::Acceptances{platform::accepted_risks(set)}.covers(kEvictionChangesVersion.id);
}

std::string fetch_eviction_hold(const Workload& workload, const platform::Pod& pod) {
  if (workload.status.prepared == pod.uid || !would_change_version(workload, pod))
    return fetch_loss_hold(workload.set, pod);
  return fmt::format(
      "Let the rollout of {} continue, revert it or, to evict {} anyway, {}. The Pod would return "
      "with that image, unchecked.",
      workload.set.image,
      pod.name,
      how_to_accept({kEvictionChangesVersion.id}));
}

}  // namespace controller
