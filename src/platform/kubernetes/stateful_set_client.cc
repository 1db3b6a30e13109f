// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/stateful_set_client.h"

#include "base/digest.h"
#include "base/lease_check.h"
#include "base/wait.h"
#include "base/workers.h"
#include "platform/kubernetes/partition.h"
#include "platform/kubernetes/permissions.h"

#include <algorithm>
#include <mutex>
#include <utility>

#include <fmt/format.h>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Json;
using base::Result;

// Patches can conflict with concurrent updates, such as status updates.
constexpr int kMaxPatchAttempts = 20;
constexpr base::nanoseconds kPatchRetryInterval = std::chrono::milliseconds(50);
// Short, because a stopping run waits for it.
constexpr base::nanoseconds kStatusTimeout = std::chrono::seconds(10);

// Repeats `attempt` while it fails because of a concurrent change.
Result<void> retry_conflicts(const std::function<Result<void>()>& attempt) {
  int attempts_left = kMaxPatchAttempts;
  const auto is_done = [&]() -> Result<bool> {
    const auto done = attempt();
    if (done) return true;
    if (done.error().code == ErrorCode::protocol && attempts_left-- > 0) return false;
    return done.error();
  };
  TRY(base::wait_until(
      {.progress = "retrying a conflicting StatefulSet update", .interval = kPatchRetryInterval},
      is_done));
  return {};
}

// Returns the metadata of a patch that fails if the StatefulSet was changed since it was read.
Json if_unchanged(const StatefulSet& set, const std::string& key, const Json& value) {
  auto meta = Json::object({{"resourceVersion", set.object["metadata"]["resourceVersion"]}});
  if (!value.is_null()) meta.set(key, value);
  return meta;
}

Json annotations_with(const Rollout& rollout) {
  return Json::object({{kRolloutAnnotation, to_annotation(rollout)}});
}

Json on_delete() {
  return Json::object({{"type", kOnDelete}, {"rollingUpdate", nullptr}});
}

StoredRecord stored_record(const StatefulSet& set, const char* annotation) {
  const auto text = set.object["metadata"]["annotations"][annotation].text();
  return {text, base::sha256(text)};
}

}  // namespace

std::string StatefulSetClient::name() const {
  const auto& spec = node_.executor;
  return fmt::format("StatefulSet {}{}{}",
                     spec.name_space.empty() ? "" : spec.name_space + "/",
                     stateful_set_of(spec.pod),
                     spec.context.empty() ? "" : " in " + spec.context);
}

Result<StoredRecord> StatefulSetClient::read() {
  return stored_record(TRY(set()), annotation_);
}

Result<std::optional<std::string>> StatefulSetClient::replace(const std::string& revision,
                                                              const std::string& text) {
  bool is_written = false;
  const auto write = [&](const StatefulSet& stateful_set) -> Result<Change> {
    const auto now = stored_record(stateful_set, annotation_);
    // If a response was lost, the retry sees its own write. That counts as success.
    is_written = now.revision == revision || (is_written && now.text == text);
    if (!is_written || now.text == text) return Change();
    return Change{.annotations = Json::object({{annotation_, text.empty() ? Json() : Json(text)}})};
  };
  TRY(patch_set(write));
  return is_written ? std::optional(base::sha256(text)) : std::nullopt;
}

std::optional<Fence> StatefulSetClient::fence(const std::string& mark) const {
  return Fence{.place = name(), .mark = mark};
}

Result<StatefulSet> StatefulSetClient::set(Age age) {
  const auto& container = node_.executor.container;
  const auto name = stateful_set_of(node_.executor.pod);
  auto object = kubectl_.get("statefulset", name, age);
  if (!object && object.error().code == ErrorCode::not_found) {
    return std::move(object).error().in(
        fmt::format("{}: StatefulSet {} was not found in {}", node_.name, name, kubectl_.scope()));
  }
  if (!object) return explain_denial(kubectl_, node_, object.error()).in(node_.name);
  auto found = read_stateful_set(*object, container);
  if (!found.image.empty()) return found;
  return Error(ErrorCode::not_found,
               fmt::format("{}: the Pods of StatefulSet {} have no container {}; set "
                           "executor.container to the name of the NATS container",
                           node_.name,
                           name,
                           container));
}

Result<std::optional<Pod>> StatefulSetClient::pod() {
  const auto& spec = node_.executor;
  const auto object = kubectl_.find_owned("pod", spec.pod, stateful_set_of(spec.pod));
  if (!object) return explain_denial(kubectl_, node_, object.error()).in(node_.name);
  return *object ? std::optional(read_pod(**object, spec.container)) : std::nullopt;
}

Result<std::pair<StatefulSet, std::optional<Pod>>> StatefulSetClient::set_and_pod() {
  Result<StatefulSet> found_set = StatefulSet();
  auto found_pod = [&] {
    const base::Workers reader(1, 1, [&](std::size_t) { found_set = set(); });
    return pod();
  }();
  if (!found_set) return found_set.error();
  if (!found_pod) return found_pod.error();
  return std::pair(*std::move(found_set), *std::move(found_pod));
}

Result<std::vector<Pod>> StatefulSetClient::find_pods(const StatefulSet& set) {
  const auto all = TRY(kubectl_.list("pod", set.selector()));
  std::vector<Pod> result;
  for (const auto& object : all.items()) {
    if (belongs_to(object, set.name)) result.push_back(read_pod(object, node_.executor.container));
  }
  return result;
}

Result<void> StatefulSetClient::change_set(const ChangeOfSet& change) {
  return change_under_lease(name(), {}, [&](const Fence* lease) -> Result<bool> {
    bool has_lease = true;
    TRY(patch_set([&](const StatefulSet& stateful_set) -> Result<Change> {
      has_lease = lease == nullptr ||
                  stored_record(stateful_set, kRunAnnotation).text.contains(lease->mark);
      return has_lease ? change(stateful_set) : Change();
    }));
    return has_lease;
  });
}

Result<void> StatefulSetClient::patch_set(const ChangeOfSet& change) {
  // A change takes two patches, and the field managers are wrong in between. No other change, lease
  // renewal or cancellation may happen until both are done.
  static std::mutex mutex;
  const std::lock_guard lock(mutex);
  const base::LeaseExemption exemption;
  auto waits = base::wait_context();
  waits.keep_alive = [] {};
  const base::WaitScope scope(std::move(waits));

  return retry_conflicts([&]() -> Result<void> {
    const auto before = TRY(set());
    const auto wanted = TRY(change(before));
    if (wanted.annotations.is_null() && wanted.spec.is_null()) return {};

    auto patch =
        Json::object({{"metadata", if_unchanged(before, "annotations", wanted.annotations)}});
    if (!wanted.spec.is_null()) patch.set("spec", wanted.spec);
    auto patched = kubectl_.patch("statefulset", before.name, patch, Kubectl::Merge::strategic);
    if (!patched) return std::move(patched).error().in("StatefulSet " + before.name);

    if (!wanted.spec.is_null()) {  // annotations alone cannot cause ownership conflicts
      const base::CleanupScope cleanup;
      TRY(restore_owners(before));
    }
    if (!wanted.reason.empty()) add_event(kubectl_, before, {wanted.reason, wanted.message});
    return {};
  });
}

void add_event(Kubectl& kubectl, const StatefulSet& set, const Event& event) {
  const auto now = base::wall_now();
  const auto time = base::format_time(std::chrono::floor<std::chrono::seconds>(now));
  const auto& meta = set.object["metadata"];
  const auto subject = Json::object({{"apiVersion", "apps/v1"},
                                     {"kind", "StatefulSet"},
                                     {"namespace", meta["namespace"]},
                                     {"name", set.name},
                                     {"uid", meta["uid"]}});

  const auto event_name = fmt::format("{}.{:x}", set.name, now.time_since_epoch().count());
  static_cast<void>(
      kubectl.create(Json::object({{"apiVersion", "v1"},
                                   {"kind", "Event"},
                                   {"metadata", Json::object({{"name", event_name}})},
                                   {"involvedObject", subject},
                                   {"type", event.is_warning ? "Warning" : "Normal"},
                                   {"reason", event.reason},
                                   {"message", event.message},
                                   {"source", Json::object({{"component", kFieldManager}})},
                                   {"firstTimestamp", time},
                                   {"lastTimestamp", time},
                                   {"count", 1}})));
}

// Restores managedFields. A patch takes ownership of every field that it changes, so this needs a
// separate patch that changes nothing else.
Result<void> StatefulSetClient::restore_owners(const StatefulSet& before) {
  return retry_conflicts([&]() -> Result<void> {
    const auto now = TRY(set());
    const auto owners = with_former_owners(before.object["metadata"]["managedFields"],
                                           now.object["metadata"]["managedFields"]);
    if (owners == now.object["metadata"]["managedFields"]) return {};
    const auto patch = Json::object({{"metadata", if_unchanged(now, "managedFields", owners)}});
    TRY(kubectl_.patch("statefulset", now.name, patch));
    return {};
  });
}

Result<void> StatefulSetClient::write_record(const std::function<void(PodRecord& record)>& change) {
  const auto& pod = node_.executor.pod;
  return change_set([&](const StatefulSet& stateful_set) -> Result<Change> {
    const auto before = TRY(read_record(stateful_set, pod));
    auto record = before;
    change(record);
    if (record == before) return Change();
    return Change{.annotations = Json::object({{record_key(pod), to_json(record).dump()}})};
  });
}

Result<void> StatefulSetClient::remove_record() {
  const auto key = record_key(node_.executor.pod);
  return change_set([&](const StatefulSet& stateful_set) -> Result<Change> {
    if (!stateful_set.object["metadata"]["annotations"].find(key)) return Change();
    return Change{.annotations = Json::object({{key, nullptr}})};
  });
}

Result<void> StatefulSetClient::begin_run() {
  const auto begin = [&](const StatefulSet& stateful_set) -> Result<Change> {
    const auto before = TRY(read_rollout(stateful_set));
    auto rollout = before;
    // Forget the changes of an earlier run that the owner has since overwritten.
    if (stateful_set.image != rollout.image) rollout.former_image = rollout.image = "";
    if (stateful_set.strategy != kOnDelete && count_held_pods(stateful_set) == 0)
      rollout.former_strategy = {};
    rollout.is_finished = false;
    rollout.fingerprint = fingerprint(stateful_set);
    if (rollout == before) return Change();
    return Change{.annotations = annotations_with(rollout),
                  .reason = "RunStarted",
                  .message = "A run has started or resumed"};
  };
  TRY(change_set(begin));
  const auto stateful_set = TRY(set(Age::recent));
  const auto& pod = node_.executor.pod;
  if (!is_held(stateful_set, pod) || !is_activated(stateful_set, pod)) return {};
  return update_template_image(stateful_set.image);
}

Result<void> StatefulSetClient::hold_pods() {
  if (const auto now = TRY(set()); now.strategy != kOnDelete || has_own_on_delete(now)) return {};
  const auto before = TRY(wait_for_status());
  if (before.image != TRY(read_rollout(before)).image) return {};  // its owner has set the image
  const auto ahead = find_image_ahead(before, TRY(find_pods(before)));
  if (ahead.empty()) return set_partition();

  // Only Kubernetes can tell whether the image leads to the revision of the upgraded Pods.
  TRY(update_template_image(ahead));
  auto held = wait_for_status() ? set_partition() : Result<void>();
  if (TRY(set()).strategy == kOnDelete) TRY(update_template_image(before.image));
  return held;
}

Result<StatefulSet> StatefulSetClient::wait_for_status() {
  StatefulSet stateful_set;
  const auto is_observed = [&]() -> Result<bool> {
    stateful_set = TRY(set());
    return stateful_set.is_observed;
  };
  TRY(base::wait_until({.timeout = kStatusTimeout, .interval = kPatchRetryInterval}, is_observed));
  return stateful_set;
}

Result<void> StatefulSetClient::set_partition() {
  return change_set([&](const StatefulSet& stateful_set) -> Result<Change> {
    if (stateful_set.strategy != kOnDelete) return Change();
    const int partition = find_partition(stateful_set, TRY(find_pods(stateful_set))).value_or(0);
    if (partition == 0) return Change();
    const auto rollout = TRY(read_rollout(stateful_set));
    auto change = change_of_spec(stateful_set,
                                 rollout,
                                 stateful_set.image,
                                 strategy_that_holds(rollout.former_strategy, partition));
    change.reason = "PodsHeld";
    change.message = fmt::format("The Pods up to {} keep their image until natsctl updates them",
                                 stateful_set.pod_name(partition - 1));
    return change;
  });
}

Result<void> StatefulSetClient::finish_run() {
  TRY(restore_update_strategy());
  return change_set([&](const StatefulSet& stateful_set) -> Result<Change> {
    TRY(check_unchanged(stateful_set));
    auto rollout = TRY(read_rollout(stateful_set));
    if (std::exchange(rollout.is_finished, true)) return Change();
    return Change{.annotations = annotations_with(rollout)};
  });
}

Result<void> StatefulSetClient::end_run() {
  TRY(restore_update_strategy());
  const auto clear = [&](const StatefulSet& stateful_set) -> Result<Change> {
    const auto before = TRY(read_rollout(stateful_set));
    auto rollout = before;
    rollout.fingerprint.clear();
    const bool is_complete =
        std::exchange(rollout.is_finished, false) && rollout.former_strategy.is_null();
    if (is_complete || rollout.image == rollout.former_image)
      rollout.former_image = rollout.image = "";
    if (rollout == before) return Change();
    return Change{.annotations = annotations_with(rollout),
                  .reason = "RunEnded",
                  .message = fmt::format("The run ended with image {} and update strategy {}",
                                         stateful_set.image,
                                         stateful_set.strategy)};
  };
  TRY(change_set(clear));
  return restore_owners({});  // in case an earlier run crashed between its two patches
}

std::string StatefulSetClient::fingerprint(const StatefulSet& set) const {
  return fingerprint_of(
      set, node_.executor.container, set.image, set.object["spec"]["updateStrategy"]);
}

Result<void> StatefulSetClient::check_unchanged(const StatefulSet& set) const {
  const auto expected = TRY(read_rollout(set)).fingerprint;
  if (expected.empty() || expected == fingerprint(set)) return {};
  const auto writer = last_writer_of_template(set);
  return Error(
      ErrorCode::refused,
      fmt::format("StatefulSet {} was changed during the run{}. It now has image {} and update "
                  "strategy {}. natsctl will not overwrite this change. Set the new image in your "
                  "deployment tool, or suspend the tool, before you continue.",
                  set.name,
                  writer.empty() ? "" : ", most recently by " + writer,
                  set.image,
                  set.strategy));
}

// An external change keeps its mismatch with the fingerprint, so that the run still notices it.
StatefulSetClient::Change StatefulSetClient::change_of_spec(const StatefulSet& set,
                                                            Rollout rollout,
                                                            const std::string& image,
                                                            const Json& strategy) const {
  const auto& name = node_.executor.container;
  if (rollout.fingerprint == fingerprint(set))
    rollout.fingerprint = fingerprint_of(set, name, image, strategy);
  auto spec = Json::object({{"updateStrategy", strategy}});
  if (image != set.image) {
    const auto container = Json::object({{"name", name}, {"image", image}});
    const auto pods = Json::object({{"containers", Json(Json::Array{container})}});
    spec.set("template", Json::object({{"spec", pods}}));
  }
  return {.annotations = annotations_with(rollout), .spec = spec};
}

// Changes the image and the update strategy in one patch, so that no strategy other than OnDelete
// can recreate Pods with the new image automatically.
Result<void> StatefulSetClient::update_template_image(const std::string& image) {
  return change_set([&](const StatefulSet& stateful_set) -> Result<Change> {
    if (stateful_set.image == image && !is_held(stateful_set, node_.executor.pod)) return Change();
    TRY(check_unchanged(stateful_set));

    auto rollout = TRY(read_rollout(stateful_set));
    if (stateful_set.strategy != kOnDelete && count_held_pods(stateful_set) == 0)
      rollout.former_strategy = stateful_set.object["spec"]["updateStrategy"];
    if (rollout.former_image.empty()) rollout.former_image = stateful_set.image;
    rollout.image = image;

    auto change = change_of_spec(stateful_set, rollout, image, on_delete());
    change.reason = "ImageChanged";
    change.message =
        stateful_set.image == image
            ? "All new Pods will run " + image
            : fmt::format("New Pods will run {} instead of {}", image, stateful_set.image);
    return change;
  });
}

Result<bool> StatefulSetClient::is_rolled_out(const StatefulSet& set) {
  const auto pods = TRY(find_pods(set));
  return set.is_observed && std::ssize(pods) == set.replicas &&
         std::ranges::all_of(pods, [&](const Pod& one) {
           return one.revision == set.revision && !one.terminating;
         });
}

Result<void> StatefulSetClient::restore_update_strategy() {
  return change_set([&](const StatefulSet& stateful_set) -> Result<Change> {
    auto rollout = TRY(read_rollout(stateful_set));
    if (rollout.former_strategy.is_null() || !TRY(is_rolled_out(stateful_set))) return Change();
    const auto former = std::exchange(rollout.former_strategy, {});
    if (stateful_set.strategy != kOnDelete && count_held_pods(stateful_set) == 0)
      return Change{.annotations = annotations_with(rollout)};
    // An empty fingerprint means that another Pod's client has ended the run and kept OnDelete.
    if (rollout.fingerprint.empty() || !check_unchanged(stateful_set)) return Change();
    return change_of_spec(
        stateful_set, rollout, stateful_set.image, strategy_that_restores(former));
  });
}

Result<void> StatefulSetClient::scale_up() {
  return change_set([&](const StatefulSet& stateful_set) -> Result<Change> {
    if (stateful_set.has_pod(node_.executor.pod)) return Change();
    if (stateful_set.replicas == stateful_set.index_of(node_.executor.pod))
      return Change{.spec = Json::object({{"replicas", stateful_set.replicas + 1}})};
    return Error(ErrorCode::refused,
                 fmt::format("{}: StatefulSet {} was scaled to {} and no longer has Pod {}",
                             node_.name,
                             stateful_set.name,
                             stateful_set.replicas,
                             node_.executor.pod));
  });
}

}  // namespace platform
