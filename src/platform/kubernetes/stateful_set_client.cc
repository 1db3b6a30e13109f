// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/stateful_set_client.h"

#include "base/wait.h"

#include <algorithm>

#include <fmt/core.h>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Json;
using base::Result;

constexpr int kMaxPatchAttempts =
    20;  // conflicts with other changes, for example when three nodes are staged at once
constexpr base::nanoseconds kPatchRetryInterval = std::chrono::milliseconds(50);

}  // namespace

StatefulSetClient::StatefulSetClient(Kubectl& kubectl, const plan::Node& node)
    : kubectl_(kubectl),
      node_(node.name),
      pod_(node.executor.pod),
      container_(node.executor.container) {}

Result<StatefulSet> StatefulSetClient::set() {
  const auto name = stateful_set_of(pod_);
  auto object = kubectl_.get("statefulset", name);
  if (!object && object.error().code == ErrorCode::not_found) {
    return std::move(object).error().in(
        fmt::format("{}: no StatefulSet {} in {}", node_, name, kubectl_.scope()));
  }
  if (!object) return std::move(object).error().in(node_);
  auto found = read_stateful_set(*object, container_);
  if (!found.image.empty()) return found;
  return Error(ErrorCode::not_found,
               fmt::format("{}: the Pods of StatefulSet {} have no container {}; set the server's "
                           "container in executor.container",
                           node_,
                           name,
                           container_));
}

Result<std::optional<Pod>> StatefulSetClient::pod() {
  auto object = kubectl_.get("pod", pod_);
  if (object) return std::optional(read_pod(*object, container_));
  if (object.error().code == ErrorCode::not_found) return std::optional<Pod>();
  return std::move(object).error().in(node_);
}

Result<std::vector<Pod>> StatefulSetClient::find_pods(const StatefulSet& set) {
  const auto all = TRY(kubectl_.list("pods", set.selector()));
  std::vector<Pod> result;
  for (const auto& object : all["items"].items()) {
    const auto& owners = object["metadata"]["ownerReferences"].items();
    const bool is_owned = std::any_of(owners.begin(), owners.end(), [&](const Json& owner) {
      return owner["uid"].text() == set.object["metadata"]["uid"].text();
    });
    if (is_owned) result.push_back(read_pod(object, container_));
  }
  return result;
}

Result<void> StatefulSetClient::change_set(
    const std::function<Result<Json>(const StatefulSet& set)>& change) {
  int attempts_left = kMaxPatchAttempts;
  const auto try_to_patch = [&]() -> Result<bool> {
    const auto stateful_set = TRY(set());
    const auto patch = TRY(change(stateful_set));
    if (patch.is_null()) return true;
    const auto changed = kubectl_.patch("statefulset", stateful_set.name, patch, "strategic");
    if (changed) return true;
    if (changed.error().code == ErrorCode::protocol && attempts_left-- > 0) return false;
    return Error(changed.error()).in(fmt::format("{}: StatefulSet {}", node_, stateful_set.name));
  };
  TRY(base::wait_until({.progress = node_ + ": waiting for others to stop changing the StatefulSet",
                        .interval = kPatchRetryInterval},
                       try_to_patch));
  return {};
}

Result<void> StatefulSetClient::write_record(const std::function<void(PodRecord& record)>& change) {
  return change_set([&](const StatefulSet& stateful_set) -> Result<Json> {
    const auto before = TRY(read_record(stateful_set, pod_));
    auto record = before;
    change(record);
    if (record == before) return Json();
    auto patch = stateful_set.change();
    auto meta = patch["metadata"];
    meta.set("annotations", Json::object({{record_key(pod_), to_json(record).dump()}}));
    patch.set("metadata", meta);
    return patch;
  });
}

Result<void> StatefulSetClient::remove_record() {
  return change_set([&](const StatefulSet& stateful_set) -> Result<Json> {
    if (stateful_set.object["metadata"]["annotations"].find(record_key(pod_)) == nullptr)
      return Json();
    auto patch = stateful_set.change();
    auto meta = patch["metadata"];
    meta.set("annotations", Json::object({{record_key(pod_), nullptr}}));
    patch.set("metadata", meta);
    return patch;
  });
}

// Changes the image and the update strategy in one patch, so that no strategy other than OnDelete
// can recreate Pods with the new image automatically.
Result<void> StatefulSetClient::update_template_image(const std::string& image) {
  return change_set([&](const StatefulSet& stateful_set) -> Result<Json> {
    const auto former = TRY(former_strategy(stateful_set));
    const auto& strategy = stateful_set.object["spec"]["updateStrategy"];
    const bool is_managed = !former.is_null() && strategy["type"].text() == "OnDelete";
    if (is_managed && stateful_set.image == image) return Json();
    auto patch = stateful_set.change();
    if (former.is_null()) {
      auto meta = patch["metadata"];
      meta.set("annotations", Json::object({{kFormerStrategy, strategy.dump()}}));
      patch.set("metadata", meta);
    }
    const auto container = Json::object({{"name", container_}, {"image", image}});
    const auto pods = Json::object({{"containers", Json(Json::Array{container})}});
    patch.set("spec",
              Json::object({{"updateStrategy",
                             Json::object({{"type", "OnDelete"}, {"rollingUpdate", nullptr}})},
                            {"template", Json::object({{"spec", pods}})}}));
    return patch;
  });
}

Result<void> StatefulSetClient::restore_update_strategy() {
  return change_set([&](const StatefulSet& stateful_set) -> Result<Json> {
    const auto former = TRY(former_strategy(stateful_set));
    if (former.is_null() || !stateful_set.is_observed) return Json();
    const auto pods = TRY(find_pods(stateful_set));
    const bool is_rolled_out = static_cast<int>(pods.size()) == stateful_set.replicas &&
                               std::all_of(pods.begin(), pods.end(), [&](const Pod& one) {
                                 return one.revision == stateful_set.revision && !one.terminating;
                               });
    if (!is_rolled_out) return Json();
    auto patch = stateful_set.change();
    auto meta = patch["metadata"];
    meta.set("annotations", Json::object({{kFormerStrategy, nullptr}}));
    patch.set("metadata", meta);
    patch.set("spec", Json::object({{"updateStrategy", former}}));
    return patch;
  });
}

Result<void> StatefulSetClient::hold(const Pod& pod, bool on) {
  auto current = pod;
  for (int attempts_left = kMaxPodUpdateAttempts;; --attempts_left) {
    if (current.held == on) return {};
    auto finalizers = current.object["metadata"]["finalizers"].texts();
    if (on) finalizers.emplace_back(kHoldFinalizer);
    if (!on) std::erase(finalizers, kHoldFinalizer);
    const auto meta =
        Json::object({{"uid", current.uid},
                      {"resourceVersion", current.object["metadata"]["resourceVersion"].text()},
                      {"finalizers", Json(finalizers)}});
    const auto changed = kubectl_.patch("pod", pod_, Json::object({{"metadata", meta}}));
    if (changed) return {};
    const auto code = changed.error().code;
    if ((code != ErrorCode::protocol && code != ErrorCode::not_found) || attempts_left == 0)
      return Error(changed.error()).in(node_);
    const auto refreshed = TRY(this->pod());
    if (refreshed && refreshed->uid == pod.uid) {
      current = *refreshed;
      continue;
    }
    if (!on) return {};
    return Error(ErrorCode::not_found, fmt::format("{}: Pod {} was replaced", node_, pod_));
  }
}

}  // namespace platform
