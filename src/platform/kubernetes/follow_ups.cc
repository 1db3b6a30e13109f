// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/follow_ups.h"

#include "base/first_few.h"
#include "base/shell.h"
#include "platform/kubernetes/helm_values.h"
#include "platform/kubernetes/kubectl.h"
#include "platform/kubernetes/owner.h"
#include "platform/kubernetes/partition.h"

#include <algorithm>

#include <fmt/format.h>

namespace platform {

namespace {

using base::Json;

constexpr std::size_t kMaxListedPods = 3;

bool has_new_image(const LeftStatefulSet& left) {
  return left.set.image == left.rollout.image && left.rollout.image != left.rollout.former_image;
}

// Looks at all three places in which a tool remembers what it has applied. A field manager that
// updates instead of applying also owns the defaults, and so proves nothing.
bool does_manifest_set_partition(const LeftStatefulSet& left) {
  const auto& meta = left.set.object["metadata"];
  const auto applies_partition = [](const Json& entry) {
    return entry["operation"].text() == "Apply" &&
           entry["fieldsV1"]["f:spec"]["f:updateStrategy"]["f:rollingUpdate"].find("f:partition");
  };
  const auto applied =
      Json::parse(meta["annotations"]["kubectl.kubernetes.io/last-applied-configuration"].text());
  return std::ranges::any_of(meta["managedFields"].items(), applies_partition) ||
         (applied && (*applied)["spec"]["updateStrategy"]["rollingUpdate"].find("partition")) ||
         left.helm_release["manifest"].text().contains(" partition: ");
}

std::string describe_release_by_owner(const LeftStatefulSet& left) {
  const auto owner = owner_of(left.set);
  const bool is_helm = owner.tool == Owner::Tool::helm;
  if (!does_manifest_set_partition(left)) {
    return fmt::format("{} would remove the partition, and so would a manifest that sets its own.",
                       is_helm ? "`helm upgrade --force-replace`" : "`kubectl replace`");
  }
  return fmt::format(
      "Your manifest sets the partition too, so {} would reset it. Set it to {} there until the "
      "upgrade is complete.",
      is_helm              ? "`helm upgrade`"
      : owner.reconciles() ? "the next sync"
                           : "`kubectl apply`",
      left.set.partition);
}

std::string describe_release_command(const LeftStatefulSet& left, const plan::ExecutorSpec& spec) {
  const auto strategy = strategy_that_restores(left.rollout.former_strategy);
  const auto patch = Json::object({{"spec", Json::object({{"updateStrategy", strategy}})}});
  return fmt::format(
      "To let Kubernetes roll out {} without natsctl's checks, run:\n  {} patch statefulset {} -p "
      "{}",
      left.set.image,
      Kubectl::command_prefix(spec),
      base::shell_word(left.set.name),
      base::shell_word(patch.dump()));
}

std::string describe_hold(const LeftStatefulSet& left, const plan::ExecutorSpec& spec) {
  std::vector<std::string> held;
  for (int index = 0; index < count_held_pods(left.set); ++index)
    held.push_back(left.set.pod_name(index));
  return fmt::format(
      "The partition {} of StatefulSet {} keeps {} on the earlier image, even in a new Pod. {} {}",
      left.set.partition,
      left.set.name,
      base::first_few(held, kMaxListedPods),
      describe_release_by_owner(left),
      describe_release_command(left, spec));
}

// Returns an empty string if no Pod would change its image.
std::string warn_of_evictions(const LeftStatefulSet& left) {
  std::vector<std::string> exposed;
  for (const auto& pod : left.pods) {
    if (pod.revision != left.set.revision && pod.image != left.set.image && !pod.terminating)
      exposed.push_back(pod.name);
  }
  if (exposed.empty()) return {};
  return fmt::format(
      "After an eviction, as by `kubectl drain`, or after `kubectl delete pod`, {} would start "
      "with {} without natsctl's checks. {} Bring all Pods to one version soon.",
      base::first_few(exposed, kMaxListedPods),
      left.set.image,
      has_own_on_delete(left.set)
          ? "natsctl cannot prevent that, because you have set the update strategy OnDelete."
          : "Kubernetes can keep only the lowest-numbered Pods on one earlier template.");
}

std::string describe_on_delete(const LeftStatefulSet& left, const plan::ExecutorSpec& spec) {
  std::vector<std::string> outdated;
  for (const auto& pod : left.pods) {
    if (pod.revision != left.set.revision) outdated.push_back(pod.name);
  }
  if (outdated.empty()) {
    if (!left.has_drifted) return {};
    return fmt::format(
        "The update strategy of StatefulSet {} remains OnDelete until natsctl runs again, so "
        "changing the image will not restart any Pods.",
        left.set.name);
  }
  if (!has_new_image(left)) {
    return fmt::format(
        "The update strategy of StatefulSet {} remains OnDelete, because any other strategy would "
        "restart {} with image {}.",
        left.set.name,
        base::first_few(outdated, kMaxListedPods),
        left.set.image);
  }
  return fmt::format("The update strategy stays OnDelete until natsctl has replaced {}. {}",
                     base::first_few(outdated, kMaxListedPods),
                     describe_release_command(left, spec));
}

}  // namespace

std::vector<std::string> describe_follow_ups(const LeftStatefulSet& left,
                                             const plan::ExecutorSpec& spec) {
  const auto& set = left.set;
  std::vector<std::string> sentences;
  if (has_new_image(left) && !sets_image(left.helm_release, set.image)) {
    sentences.push_back(
        image_update_instructions(set, left.rollout.former_image, spec, left.helm_release));
  }
  if (count_held_pods(set) > 0) sentences.push_back(describe_hold(left, spec));
  if (set.strategy == kOnDelete) {
    sentences.push_back(warn_of_evictions(left));
    if (!has_own_on_delete(set)) sentences.push_back(describe_on_delete(left, spec));
  }
  std::erase(sentences, "");
  return sentences;
}

}  // namespace platform
