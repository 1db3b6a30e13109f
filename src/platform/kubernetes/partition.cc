// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/partition.h"

#include "platform/kubernetes/rollout.h"

#include <algorithm>

namespace platform {

namespace {

using base::Json;

bool has_borrowed_strategy(const StatefulSet& set) {
  const auto rollout = read_rollout(set);
  return rollout && !rollout->former_strategy.is_null();
}

std::string selected_image(const StatefulSet& set, const std::string& pod) {
  auto record = read_record(set, pod);
  return record ? record->releases[record->active] : "";
}

std::string earlier_revision(const StatefulSet& set) {
  return set.object["status"]["currentRevision"].text();
}

// Returns the revision that the Pod has, or should have once it is recreated.
std::string revision_to_keep(const StatefulSet& set, const std::vector<Pod>& pods, int index) {
  const auto name = set.pod_name(index);
  const auto pod = std::ranges::find(pods, name, &Pod::name);
  if ((pod == pods.end() || pod->terminating) && is_activated(set, name)) return set.revision;
  return pod == pods.end() ? earlier_revision(set) : pod->revision;
}

}  // namespace

int count_held_pods(const StatefulSet& set) {
  return set.partition > 0 && has_borrowed_strategy(set) ? std::min(set.partition, set.replicas)
                                                         : 0;
}

bool is_held(const StatefulSet& set, const std::string& pod) {
  return set.has_pod(pod) && set.index_of(pod) < count_held_pods(set);
}

bool has_own_on_delete(const StatefulSet& set) {
  return set.strategy == kOnDelete && !has_borrowed_strategy(set);
}

bool is_activated(const StatefulSet& set, const std::string& pod) {
  return selected_image(set, pod) == set.image;
}

StatefulSet with_next_template(StatefulSet set,
                               const std::string& pod,
                               const std::optional<Pod>& found) {
  if (!is_held(set, pod)) return set;
  set.image = found ? found->image : selected_image(set, pod);
  set.revision = earlier_revision(set);
  return set;
}

std::optional<int> find_partition(const StatefulSet& set, const std::vector<Pod>& pods) {
  if (!set.is_observed) return std::nullopt;
  int partition = set.replicas;
  while (partition > 0 && revision_to_keep(set, pods, partition - 1) == set.revision)
    --partition;
  for (int index = 0; index < partition; ++index) {
    if (revision_to_keep(set, pods, index) != earlier_revision(set)) return std::nullopt;
  }
  return partition;
}

std::string find_image_ahead(const StatefulSet& set, const std::vector<Pod>& pods) {
  const int last = set.replicas - 1;
  if (set.revision != earlier_revision(set) || revision_to_keep(set, pods, 0) != set.revision ||
      revision_to_keep(set, pods, last) == set.revision)
    return {};
  return selected_image(set, set.pod_name(last));
}

Json strategy_that_holds(const Json& former, int partition) {
  auto settings = former["rollingUpdate"];
  settings.set("partition", partition);
  return Json::object({{"type", "RollingUpdate"}, {"rollingUpdate", settings}});
}

// A patch keeps the fields that it does not mention.
Json strategy_that_restores(Json former) {
  if (!former["rollingUpdate"].find("partition")) {
    auto settings = former["rollingUpdate"];
    if (settings.is_object()) settings.set("partition", nullptr);
    former.set("rollingUpdate", settings);
  }
  return former;
}

}  // namespace platform
